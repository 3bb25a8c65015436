/// What a response of a dyndns2 service means.
enum DynDNS2Response: Hashable, Sendable {
    case success
    /// The protocol forbids further requests for the account until its owner has acted.
    case accountFailure(DNSProviderError)
    /// The protocol forbids further requests for this host.
    case hostFailure(DNSProviderError)
    /// The service asks for a pause.
    case pause(Duration)
    case otherFailure(DNSProviderError)

    /// Classifies the response to an update of `host`. Only known return codes get into an error.
    init(_ response: OutsideHTTPResponse, host: String) {
        // With two addresses, some services answer one line for each.
        let codes = response.text.split(whereSeparator: \.isNewline).compactMap {
            $0.split(whereSeparator: \.isWhitespace).first?.lowercased()
        }
        let failure = codes.first { $0 != "good" && $0 != "nochg" }
        let advice = "Bramble sends no more updates until its DNS settings change or it restarts"
        if response.status == 429 {
            self = .pause(response.retryAfter ?? .seconds(300))
        } else if failure == "badauth" || response.status == 401 {
            self = .accountFailure(.badCredentials("the dyndns2 service refuses the user name or password. \(advice)"))
        } else if let failure, ["abuse", "badagent", "!donator"].contains(failure) {
            self = .accountFailure(.badCredentials("the dyndns2 service has blocked updates (\(failure)). \(advice)"))
        } else if let failure, ["nohost", "notfqdn", "numhost", "!yours"].contains(failure) {
            self = .hostFailure(.refused("the dyndns2 account has no name \(host) (\(failure)). \(advice)"))
        } else if failure == "911" || failure == "dnserr" {
            self = .pause(.seconds(1800))
        } else if response.status == 200, failure == nil, !codes.isEmpty {
            self = .success
        } else if failure == "badsys" || [400, 403, 404].contains(response.status) {
            // deSEC and OVH answer with a sentence or JSON instead of a return code.
            self = .otherFailure(
                .refused(
                    "the dyndns2 service refuses to update \(host) (HTTP \(response.status)). Check its URL, that the "
                        + "record exists there, and that this login may change it"))
        } else {
            self = .otherFailure(.transient("the dyndns2 service gave an unknown answer (HTTP \(response.status))"))
        }
    }
}
