internal import ClusterState
internal import Outside

/// Which names of an order are validated by DNS-01, and why the others aren't.
struct ChallengePlan: Sendable {
    /// The TXT record for each name that uses DNS-01.
    private(set) var records: [String: String] = [:]
    /// Why the provider couldn't be used for a name. Names outside its zones aren't listed.
    private(set) var problems: [String: String] = [:]
    /// The names that use HTTP-01.
    private(set) var httpNames: [String] = []
    /// The wildcards that can't use DNS-01, and so can't be validated.
    private(set) var impossibleNames: [FailedName] = []

    /// Asks the provider about each name. `zone` is nil if this home can't write TXT records.
    init(_ names: [String], zone: (any ChallengeZone)?) async {
        for name in names {
            let isWildcard = name.hasPrefix("*.")
            do throws(DNSProviderError) {
                guard let zone else { throw .refused("this home has no credentials to write TXT records with") }
                records[name] = try await zone.recordName(for: name)
            } catch {
                if isWildcard {
                    impossibleNames.append(FailedName(name, .dnsFailed, detail: "\(name): \(error)"))
                } else {
                    httpNames.append(name)
                }
                if error.isRefusal { continue }
                problems[name] = error.description
            }
        }
    }
}
