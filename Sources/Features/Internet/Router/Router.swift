internal import Wire

/// A TCP port of the router that is forwarded to a port of the client.
struct PortMapping: Hashable, Sendable {
    /// The port at the router's public address.
    var externalPort: UInt16
    /// The port at the client's address.
    var internalPort: UInt16
}

/// Why a request to the router failed.
enum RouterError: Error, Hashable, Sendable {
    /// The router doesn't answer, or its answer is invalid.
    case noAnswer
    /// The port is forwarded by a rule that isn't ours; to this address, if the router tells.
    case portTaken(by: IPAddress?)
    /// The port is still forwarded to an earlier address of ours, and the router doesn't let us change that.
    case staleMapping(to: IPAddress?)
    /// The router's settings don't allow the request.
    case notAllowed
    /// Any other error, with its code in the protocol.
    case failed(code: Int)
}

/// The router of the local network, spoken to by UPnP or NAT-PMP.
protocol Router: Sendable {
    /// The protocol's name, such as `UPnP`.
    var protocolName: String { get }

    /// The router's address on the provider's side; nil if it says that it has none.
    func externalAddress() async throws(RouterError) -> IPAddress?

    /// Makes sure that the mapping exists for some more minutes. Call it every `RouterDiscovery.refreshInterval`.
    ///
    /// Never replaces another device's mapping.
    /// - Parameter owner: Identifies the cluster in the router's list, so that it knows its mappings at a new address.
    func add(_ mapping: PortMapping, owner: String) async throws(RouterError)

    /// Removes the mapping, unless it is another device's.
    func remove(_ mapping: PortMapping, owner: String) async throws(RouterError)
}

/// Finds out which protocol the gateway speaks.
enum RouterDiscovery {
    /// How often to check the mappings. A router that restarts forgets them.
    static let refreshInterval = Duration.seconds(30)

    /// Returns the gateway's client; nil if it speaks neither protocol. UPnP wins, because it can list mappings.
    /// - Parameter client: The local address that requests come from, and that mappings lead to; nil to only read.
    static func router(at gateway: IPAddress, client: IPAddress?) async -> (any Router)? {
        let natpmp = NATPMPRouter(server: SocketAddress(ip: gateway, port: NATPMPMessage.port), client: client)
        async let speaksNATPMP = natpmp.isAnswering()
        let ssdp = SocketAddress(ip: gateway, port: SSDP.group.port)
        if let upnp = await UPnPRouter.discover(at: ssdp, group: SSDP.group, client: client) { return upnp }
        return await speaksNATPMP ? natpmp : nil
    }
}
