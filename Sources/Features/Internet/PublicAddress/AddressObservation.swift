internal import Wire

/// Something that knows the home's public IPv4 address.
enum AddressSource: Hashable, Sendable, CustomStringConvertible {
    /// A STUN server.
    case stun(host: String, port: UInt16)
    /// A web server that responds with the client's address.
    case echo(WebOrigin)
    /// The router, by UPnP or NAT-PMP.
    case router
    /// A network interface of this node, as on a VPS.
    case interface
    /// A linked home, which sees the address that the link comes from.
    case linkedHome

    /// The source's name in messages.
    var description: String {
        switch self {
        case .stun(let host, _): host
        case .echo(let origin): origin.host
        case .router: "the router"
        case .interface: "this node's interface"
        case .linkedHome: "a linked home"
        }
    }

    var isEcho: Bool { if case .echo = self { true } else { false } }
}

/// The answer of one source.
struct AddressObservation: Hashable, Sendable {
    /// Who answered.
    var source: AddressSource
    /// The server's own address. Two names of one server count as one source.
    var server: IPAddress?
    /// The address in the answer, which may be private; nil if the router says that it has none.
    var address: IPAddress?

    /// Creates an observation.
    init(_ source: AddressSource, server: IPAddress? = nil, address: IPAddress?) {
        (self.source, self.server, self.address) = (source, server, address)
    }
}

extension [AddressObservation] {
    /// The public IPv4 address that at least two independent sources report, and more than any other; nil if none.
    var agreedAddress: IPAddress? {
        var voters: [IPAddress: Set<String>] = [:]
        for vote in self {
            guard let address = vote.address, address.isIPv4, address.isPublic else { continue }
            voters[address, default: []].insert(vote.server?.description ?? vote.source.description)
        }
        let ranking = voters.map { (address: $0.key, votes: $0.value.count) }.sorted { $0.votes > $1.votes }
        guard let first = ranking.first, first.votes >= 2, ranking.dropFirst().first?.votes != first.votes else {
            return nil
        }
        return first.address
    }
}
