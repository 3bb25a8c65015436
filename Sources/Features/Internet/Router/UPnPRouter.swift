internal import Outside
internal import Wire

/// A router that is a UPnP Internet Gateway Device.
struct UPnPRouter: Router {
    /// Posts a SOAP request, and returns the response's body; nil if there is none.
    typealias Transport = @Sendable (DirectHTTPRequest) async -> [UInt8]?

    let service: UPnPService
    let client: IPAddress?
    var transport: Transport = { try? await $0.send().get().body }

    /// A mapping outlives the cluster by this long. It is renewed after half of the time.
    private static let leaseSeconds = 600
    private static let timeout = Duration.seconds(3)
    private static let descriptionPrefix = "Bramble "

    private enum ErrorCode {
        static let notAuthorized = 606
        static let noSuchEntry = 714
        static let conflict = 718
        static let onlyPermanentLeases = 725
        static let conflictWithOtherMechanism = 729
    }

    /// A mapping in the router's table.
    private struct Entry {
        let client: IPAddress?
        let port: UInt16?
        let isEnabled: Bool
        let description: String
        /// 0 for a permanent mapping.
        let remainingSeconds: Int
    }

    var protocolName: String { "UPnP" }

    /// Searches for the gateway's service. Of several, it takes the first that is connected.
    static func discover(at gateway: SocketAddress, group: SocketAddress?, client: IPAddress?) async -> UPnPRouter? {
        let search = DatagramExchange(
            request: SSDP.search, server: gateway, group: group, source: client,
            retransmissionInterval: .milliseconds(700), timeout: .seconds(2))
        guard let location = await search.run({ SSDP.location(in: $0, gateway: gateway.ip) }) else { return nil }
        let request = DirectHTTPRequest(
            address: location.address, path: location.path, source: client, timeout: timeout,
            maxResponseSize: UPnPService.maxDocumentSize)
        guard let description = try? await request.send().get().body else { return nil }
        let routers = UPnPService.all(in: description, from: location).map { UPnPRouter(service: $0, client: client) }
        for router in routers where routers.count > 1 {
            if (try? await router.externalAddress()) != nil { return router }
        }
        return routers.first
    }

    func externalAddress() async throws(RouterError) -> IPAddress? {
        let address = try await call("GetExternalIPAddress", [])["NewExternalIPAddress"].flatMap { IPAddress($0) }
        return address?.isIPv4 == true && address != .v4(0) ? address : nil
    }

    func add(_ mapping: PortMapping, owner: String) async throws(RouterError) {
        // Some routers let a new mapping replace another device's, so look first.
        if let entry = try await entry(for: mapping) {
            let isCorrect = entry.client == client && entry.port == mapping.internalPort && entry.isEnabled
            guard isOurs(entry, owner: owner) else {
                // The owner may have forwarded the port by hand.
                if isCorrect { return }
                throw .portTaken(by: entry.client)
            }
            // Some routers report the lease that was asked for, however little of it is left.
            let isRecent = entry.remainingSeconds > Self.leaseSeconds / 2 && entry.remainingSeconds != Self.leaseSeconds
            if isCorrect, entry.remainingSeconds == 0 || isRecent { return }
            if !isCorrect {
                do {
                    try await delete(mapping)
                } catch {
                    throw entry.client == client || error == .noAnswer ? error : .staleMapping(to: entry.client)
                }
            }
        }
        do {
            try await create(mapping, owner: owner, leaseSeconds: Self.leaseSeconds)
        } catch {
            guard error == .failed(code: ErrorCode.onlyPermanentLeases) else { throw error }
            try await create(mapping, owner: owner, leaseSeconds: 0)
        }
    }

    func remove(_ mapping: PortMapping, owner: String) async throws(RouterError) {
        if let entry = try await entry(for: mapping), isOurs(entry, owner: owner) { try await delete(mapping) }
    }

    /// At our address, the owner may be an earlier one, and miniupnpd also lists what we have mapped by NAT-PMP.
    private func isOurs(_ entry: Entry, owner: String) -> Bool {
        entry.description == Self.descriptionPrefix + owner
            || entry.client == client
                && [Self.descriptionPrefix, "NAT-PMP "].contains { entry.description.hasPrefix($0) }
    }

    private func key(of mapping: PortMapping) -> [XMLTree] {
        [
            XMLTree("NewRemoteHost"), XMLTree("NewExternalPort", "\(mapping.externalPort)"),
            XMLTree("NewProtocol", "TCP"),
        ]
    }

    private func entry(for mapping: PortMapping) async throws(RouterError) -> Entry? {
        do {
            let results = try await call("GetSpecificPortMappingEntry", key(of: mapping))
            return Entry(
                client: results["NewInternalClient"].flatMap { IPAddress($0) },
                port: results["NewInternalPort"].flatMap { UInt16($0) },
                isEnabled: !["0", "false", "no"].contains(results["NewEnabled"] ?? ""),
                description: results["NewPortMappingDescription"] ?? "",
                remainingSeconds: results["NewLeaseDuration"].flatMap { Int($0) } ?? 1)
        } catch {
            guard error == .failed(code: ErrorCode.noSuchEntry) else { throw error }
            return nil
        }
    }

    private func create(_ mapping: PortMapping, owner: String, leaseSeconds: Int) async throws(RouterError) {
        let arguments = [
            XMLTree("NewInternalPort", "\(mapping.internalPort)"),
            XMLTree("NewInternalClient", client?.description ?? ""), XMLTree("NewEnabled", "1"),
            XMLTree("NewPortMappingDescription", Self.descriptionPrefix + owner),
            XMLTree("NewLeaseDuration", "\(leaseSeconds)"),
        ]
        _ = try await call("AddPortMapping", key(of: mapping) + arguments)
    }

    private func delete(_ mapping: PortMapping) async throws(RouterError) {
        _ = try await call("DeletePortMapping", key(of: mapping))
    }

    private func call(_ action: String, _ arguments: [XMLTree]) async throws(RouterError) -> [String: String] {
        let request = DirectHTTPRequest(
            address: service.controlURL.address, path: service.controlURL.path,
            headers: [
                ("Content-Type", "text/xml; charset=\"utf-8\""), ("SOAPAction", "\"\(service.type)#\(action)\""),
            ],
            body: service.envelope(action, arguments), source: client, timeout: Self.timeout,
            maxResponseSize: UPnPService.maxDocumentSize)
        guard let response = await transport(request) else { throw .noAnswer }
        do {
            return try UPnPService.results(of: action, in: response)
        } catch {
            switch error {
            case .failed(ErrorCode.notAuthorized): throw .notAllowed
            case .failed(ErrorCode.conflict), .failed(ErrorCode.conflictWithOtherMechanism): throw .portTaken(by: nil)
            default: throw error
            }
        }
    }
}
