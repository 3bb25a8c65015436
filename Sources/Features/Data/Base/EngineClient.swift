internal import ControlAPI
internal import Outside
internal import Wire

/// Calls the JSON APIs of etcd and Patroni on any node, with a generation's client certificate.
struct EngineClient: Sendable {
    let plan: DataPlan
    private let http: OutsideHTTPClient

    init(_ plan: DataPlan, _ credentials: DataCredentials) {
        self.plan = plan
        http = OutsideHTTPClient(
            identity: .init(
                authority: credentials.authority, certificate: credentials.certificate, key: credentials.key))
    }

    /// Reads all keys and members. Both reads are linearizable, so they fail without a majority.
    func read(at ip: IPAddress) async throws(DataFailure) -> DataCluster {
        let pairs = try await range("", at: ip).kvs ?? []
        let members = try await etcd("cluster/member/list", ["linearizable": true], at: ip).members ?? []
        return DataCluster(
            keys: Dictionary(pairs.map { ($0.name, $0.text) }) { first, _ in first },
            members: members.compactMap { member in
                member.peerURLs.first.flatMap(EngineAddress.node(in:)).map {
                    Placement.Member(
                        id: member.id, node: $0, isLearner: member.isLearner == true, hasStarted: member.name != nil)
                }
            }, endpoint: ip)
    }

    /// Reads the keys below a path.
    func range(_ path: String, at ip: IPAddress) async throws(DataFailure) -> EtcdResponse {
        try await etcd("kv/range", ["key": .base64(path + "/"), "range_end": .base64(path + "0")], at: ip)
    }

    func put(_ value: String, at key: String, in cluster: DataCluster) async throws(DataFailure) {
        try await etcd("kv/put", ["key": .base64(key), "value": .base64(value)], at: cluster.endpoint)
    }

    /// Deletes the claim of a bootstrap, unless that has finished meanwhile.
    func cancelBootstrap(in cluster: DataCluster) async throws(DataFailure) {
        let key = ConfigValue.base64(DataCluster.initializeKey)
        let transaction: ConfigValue = [
            "compare": [["key": key, "target": "VALUE", "value": ""]],
            "success": [["request_delete_range": ["key": key]]],
        ]
        try await etcd("kv/txn", transaction, at: cluster.endpoint)
    }

    func execute(_ step: Placement.Step, in cluster: DataCluster) async throws(DataFailure) {
        let ip = cluster.endpoint
        switch step {
        case .setCopies(let nodes):
            try await put(nodes.map(\.description).joined(separator: " "), at: DataCluster.copiesKey, in: cluster)
        case .addLearner(let node):
            try await etcd(
                "cluster/member/add",
                ["peerURLs": [.text(EngineAddress.peerURL(of: node, in: plan))], "isLearner": true], at: ip)
        case .promote(let member): try await etcd("cluster/member/promote", ["ID": .text(member.id)], at: ip)
        case .remove(let member): try await etcd("cluster/member/remove", ["ID": .text(member.id)], at: ip)
        }
    }

    /// Whether an etcd is up, with or without a majority.
    func hasEtcd(at ip: IPAddress) async -> Bool { (try? await etcd("maintenance/status", [:], at: ip)) != nil }

    /// Whether a node's PostgreSQL takes writes, and its Patroni has the leader lock.
    func isPrimary(at ip: IPAddress) async -> Bool {
        (try? await send(
            "primary", nil, to: SocketAddress(ip: ip, port: plan.ports.patroni), timeout: .seconds(2))) != nil
    }

    /// Sends a command to this node's Patroni.
    func patroni(_ path: String, _ body: ConfigValue) async throws(DataFailure) {
        try await send(
            path, body, to: SocketAddress(ip: .v4(0x7F00_0001), port: plan.ports.patroni), timeout: .seconds(40))
    }

    @discardableResult
    func etcd(_ path: String, _ body: ConfigValue, at ip: IPAddress) async throws(DataFailure) -> EtcdResponse {
        let bytes = try await send(
            "v3/\(path)", body, to: SocketAddress(ip: ip, port: plan.ports.etcd), timeout: .seconds(2))
        guard let response = try? JSONCoding.decode(EtcdResponse.self, from: bytes) else {
            throw DataFailure("etcd's answer can't be read.")
        }
        return response
    }

    @discardableResult
    private func send(_ path: String, _ body: ConfigValue?, to server: SocketAddress, timeout: Duration)
        async throws(DataFailure) -> [UInt8]
    {
        let request = OutsideHTTPRequest(
            method: body == nil ? "GET" : "POST", url: "https://\(server)/\(path)",
            body: body.map { Array($0.json.utf8) }, timeout: timeout)
        let response: OutsideHTTPResponse
        do throws(OutsideHTTPError) { response = try await http.send(request) } catch {
            throw DataFailure("\(path): \(error).")
        }
        guard response.status == 200 else { throw DataFailure("\(path): \(RemoteText.sanitized(response.text))") }
        return response.body
    }
}
