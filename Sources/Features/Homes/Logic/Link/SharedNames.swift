public import HomeRecords
public import Wire

/// The host names of the tunnels that all homes run. Such a tunnel prefers the nearest connector, which is the dialer's.
public struct SharedNames: Sendable {
    /// The names.
    public let all: [String]

    /// Creates the list.
    public init(_ names: [HostName]) { all = names.map(\.description) }

    /// Returns why a link can't rely on these addresses; nil if there is none, or one that isn't shared.
    public func problem(with addresses: [HomeAddress]) -> String? {
        guard let first = addresses.first, addresses.allSatisfy({ all.contains($0.host) }) else { return nil }
        return "\(first.host) belongs to a tunnel that both homes run, so it leads back to the home that asks."
    }

    /// Returns why neither home can dial the other, and the fix; nil if one may.
    /// - Parameter dnsNames: The setting `dns.home_names`.
    public func problem(between own: Home, and other: Home, dnsNames: [String: String]) -> String? {
        guard [own, other].allSatisfy({ $0.getsCredentials && dnsNames[$0.name] == nil }),
            let cause = problem(with: own.addresses + other.addresses)
        else { return nil }
        // Both homes must name the same one. A follower can't add a tunnel's program.
        let dialed = (own.followsOnly ? 1 : 0, own.position) < (other.followsOnly ? 1 : 0, other.position) ? own : other
        return "\(cause) Give \"\(dialed.name)\" a second tunnel with a hostname of its own: run "
            + "`bramble tunnel add this-home`\(dialed == own ? "" : " there"). Then, in both homes, make that hostname "
            + "the address of \"\(dialed.name)\" with `bramble home address \(dialed.name) --address HOSTNAME`."
    }
}
