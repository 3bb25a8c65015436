internal import FeatureKit
internal import LinuxPlatform
internal import Outside
internal import Synchronization
internal import Wire

/// Asks the sources of the public IPv4 address over the network.
final class AddressLookup: Sendable {
    /// The router, for as long as it answers.
    private let router = Mutex<(any Router)?>(nil)
    /// The address that each linked home sees, the latest last.
    private let seenByHomes = Mutex<[(home: UInt64, address: IPAddress)]>([])

    private static let timeout = Duration.seconds(4)

    /// Records the address that a linked home sees; nil when the link is down. All homes together are one source.
    func record(seenAddress: IPAddress?, by home: UInt64) {
        seenByHomes.withLock { seen in
            seen.removeAll { $0.home == home }
            if let address = seenAddress?.unmapped, address.isIPv4, address.isPublic { seen.append((home, address)) }
        }
    }

    /// Asks one source; nil if it doesn't answer.
    func ask(_ source: AddressSource) async -> AddressObservation? {
        switch source {
        case .stun(let host, let port):
            guard let server = await Self.resolve(host),
                let address = await STUNBinding().send(to: SocketAddress(ip: server, port: port))
            else { return nil }
            return AddressObservation(source, server: server, address: address)
        case .echo(let origin): return await askEchoServer(origin)
        case .router: return await askRouter()
        case .interface:
            let addresses = ((try? InterfaceList.current()) ?? []).flatMap(\.addresses).map(\.ip)
            return addresses.first { $0.isIPv4 && $0.isPublic }.map { AddressObservation(source, address: $0) }
        case .linkedHome:
            return seenByHomes.withLock { $0.last }.map { AddressObservation(source, address: $0.address) }
        }
    }

    /// The IPv4 address of a host. Over IPv6, a server would see the wrong address.
    private static func resolve(_ host: String) async -> IPAddress? {
        try? await Timeout.run(timeout) { await HostResolver.addresses(of: host) }.get().first(where: \.isIPv4)
    }

    private func askEchoServer(_ origin: WebOrigin) async -> AddressObservation? {
        guard let server = await Self.resolve(origin.host) else { return nil }
        let request = DirectHTTPRequest(
            address: SocketAddress(ip: server, port: origin.port), host: HostName(origin.host),
            scheme: origin.isSecure ? .verifiedHTTPS(trustRootsFile: OutsideHTTPClient.customTrustRoots) : .http,
            path: origin.path.isEmpty ? "/" : origin.path, timeout: Self.timeout, maxResponseSize: 256)
        guard let response = try? await request.send().get(), response.status == 200,
            let address = IPAddress(response.text.filter { !$0.isWhitespace })
        else { return nil }
        return AddressObservation(.echo(origin), server: server, address: address.unmapped)
    }

    private func askRouter() async -> AddressObservation? {
        if let known = router.withLock({ $0 }), let answer = await Self.ask(known) { return answer }
        guard let gateway = DefaultGateway.all().first else { return nil }
        let found = await RouterDiscovery.router(at: gateway, client: nil)
        router.withLock { $0 = found }
        guard let found else { return nil }
        return await Self.ask(found)
    }

    private static func ask(_ router: any Router) async -> AddressObservation? {
        try? AddressObservation(.router, address: await router.externalAddress())
    }
}
