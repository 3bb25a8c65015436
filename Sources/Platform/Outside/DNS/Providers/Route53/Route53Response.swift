/// What a response of Route 53 means.
enum Route53Response: Sendable {
    /// The root element of a successful response.
    case success(XMLTree)
    /// The request wasn't executed, and can be sent again shortly.
    case busy
    /// The signature was refused, which a wrong clock can cause.
    case badSignature(DNSProviderError)
    case failure(DNSProviderError)

    private static let signatureCodes: Set = [
        "SignatureDoesNotMatch", "InvalidSignatureException", "RequestExpired", "RequestTimeTooSkewed",
    ]
    /// The endings of the messages for a DELETE or CREATE that doesn't fit the zone's state.
    private static let conflictPhrases = ["but it already exists", "but it was not found", "do not match the current"]

    /// Classifies `response`.
    init(_ response: OutsideHTTPResponse, hiding secrets: [String]) {
        let root = XMLReader.parse(response.body)
        if (200..<300).contains(response.status) {
            self =
                (response.body.isEmpty ? XMLTree("Empty") : root).map(Self.success)
                ?? .failure(.transient("Route 53's answer has an unknown format"))
            return
        }
        // `InvalidChangeBatch` comes both as a code and as the root element.
        let code = root?["Error"]?["Code"]?.text ?? (root?.name == "InvalidChangeBatch" ? "InvalidChangeBatch" : nil)
        let message = root?.descendants(named: "Message").map(\.text).joined(separator: " ") ?? ""
        if response.status == 429 || code?.hasPrefix("Throttling") == true || code == "PriorRequestNotComplete" {
            self = .busy
            return
        }
        guard let code, response.status < 500 else {
            self = .failure(.transient("Route 53's API isn't working (HTTP \(response.status))"))
            return
        }
        let reason = RemoteText.sanitized("\(code): \(message.prefix { !$0.isNewline })", hiding: secrets)
        let denial = DNSProviderError.badCredentials(
            "Route 53 refuses the access key (\(reason)). Check the key and its IAM policy")
        if Self.signatureCodes.contains(code) {
            self = .badSignature(denial)
        } else if response.status == 401 || response.status == 403 {
            self = .failure(denial)
        } else if code == "InvalidChangeBatch", Self.conflictPhrases.contains(where: { message.contains($0) }) {
            self = .failure(.conflict)
        } else {
            self = .failure(.refused("Route 53 refuses (\(reason))"))
        }
    }
}
