internal import Outside
internal import Wire

/// A router that speaks NAT-PMP. It keeps the mappings of each client apart by itself.
struct NATPMPRouter: Router {
    let server: SocketAddress
    let client: IPAddress?

    /// Every refresh renews the mapping, because the protocol can't read one. So its lifetime can be short.
    private static let lifetimeSeconds: UInt32 = 120

    private enum ResultCode {
        static let notAuthorized: UInt16 = 2
        static let networkFailure: UInt16 = 3
    }

    var protocolName: String { "NAT-PMP" }

    /// Whether the gateway speaks the protocol.
    func isAnswering() async -> Bool {
        do {
            _ = try await externalAddress()
            return true
        } catch {
            return error == .notAllowed
        }
    }

    func externalAddress() async throws(RouterError) -> IPAddress? {
        switch await send(NATPMPMessage.addressRequest) {
        case .address(.v4(0)), .failure(ResultCode.networkFailure): return nil
        case .address(let address): return address
        case let other: throw Self.error(for: other)
        }
    }

    func add(_ mapping: PortMapping, owner: String) async throws(RouterError) {
        let response = await send(NATPMPMessage.request(mapping, lifetimeSeconds: Self.lifetimeSeconds))
        guard case .mapping(let granted) = response else { throw Self.error(for: response) }
        guard granted != mapping else { return }
        // The router has chosen another port, which no visitor would use.
        try? await remove(mapping, owner: owner)
        throw .portTaken(by: nil)
    }

    func remove(_ mapping: PortMapping, owner: String) async throws(RouterError) {
        let response = await send(NATPMPMessage.request(mapping, lifetimeSeconds: 0))
        guard case .mapping = response else { throw Self.error(for: response) }
    }

    private func send(_ request: [UInt8]) async -> NATPMPMessage.Response? {
        await DatagramExchange(
            request: request, server: server, source: client, retransmissionInterval: .milliseconds(500),
            timeout: .seconds(2)
        ).run { try? NATPMPMessage.Response($0) }
    }

    private static func error(for response: NATPMPMessage.Response?) -> RouterError {
        guard case .failure(let code) = response else { return .noAnswer }
        return code == ResultCode.notAuthorized ? .notAllowed : .failed(code: Int(code))
    }
}
