internal import ControlAPI
internal import FoundationEssentials
internal import Glibc
internal import LinuxPlatform
internal import Wire

/// One folder's lease and record in etcd.
struct FolderLeases: Sendable {
    let app: String
    let client: EngineClient
    let endpoint: IPAddress

    static let prefix = "/bramble/folders/"
    static let leaseSuffix = "/lease"
    /// The seconds after which etcd ends a lease, and after which the fence stops the app.
    static let timeout: (lease: Int, fence: UInt64) = (15, 11)

    private var leaseKey: String { Self.prefix + app + Self.leaseSuffix }
    private var recordKey: String { Self.prefix + app + "/record" }

    func read() async throws(DataFailure) -> FolderKeys { keys(in: try await range()) }

    private func range() async throws(DataFailure) -> EtcdResponse {
        try await client.range(Self.prefix + app, at: endpoint)
    }

    private func keys(in response: EtcdResponse) -> FolderKeys {
        var keys = FolderKeys(generation: client.plan.number, revision: Int(response.header?.revision ?? "") ?? 0)
        if let pair = response[leaseKey], let node = NodeID(pair.text), let revision = Int(pair.created) {
            let epoch = Epoch(
                generation: keys.generation, revision: revision,
                tag: UInt16(client.plan.nonce.prefix(4), radix: 16) ?? 0)
            keys.lease = .init(node: node, epoch: epoch, id: pair.lease ?? "")
        }
        if let pair = response[recordKey] {
            keys.record = (try? JSONCoding.decode(FolderRecord.self, from: pair.text.utf8)) ?? FolderRecord()
            keys.recordRevision = Int(pair.modified) ?? 0
        }
        return keys
    }

    /// Takes the lease, unless it or the record has changed since `keys`. Returns whether it has.
    func acquire(for node: NodeID, _ record: FolderRecord, after keys: FolderKeys) async throws(DataFailure) -> Bool {
        let id = try await client.etcd("lease/grant", ["TTL": .number(Self.timeout.lease)], at: endpoint).id ?? ""
        let put: ConfigValue = ["key": .base64(leaseKey), "value": .base64("\(node)"), "lease": .text(id)]
        return try await write(record, after: keys, with: [["request_put": put]])
    }

    /// Writes the record, unless it or the lease has changed since `keys`. Returns whether it has.
    @discardableResult
    func write(_ record: FolderRecord, after keys: FolderKeys, with others: [ConfigValue] = [])
        async throws(DataFailure) -> Bool
    {
        let put: ConfigValue = ["key": .base64(recordKey), "value": .base64((try? JSONCoding.string(record)) ?? "")]
        let transaction: ConfigValue = [
            "compare": [
                [
                    "key": .base64(leaseKey), "target": "CREATE",
                    "create_revision": .number(keys.lease?.epoch.revision ?? 0),
                ],
                ["key": .base64(recordKey), "target": "MOD", "mod_revision": .number(keys.recordRevision)],
            ],
            "success": .list(others + [["request_put": put]]),
        ]
        return try await client.etcd("kv/txn", transaction, at: endpoint).succeeded == true
    }

    /// Whether the lease is so close to its timeout that the fence has stopped the app.
    /// - Returns: Nil if the lease has ended, or etcd doesn't answer.
    func isFenced(_ lease: FolderKeys.Lease) async -> Bool? {
        let response = try? await client.etcd("lease/timetolive", ["ID": .text(lease.id)], at: endpoint)
        guard let response, let ttl = Int(response.ttl ?? "0"), ttl >= 0 else { return nil }
        return .seconds(Self.timeout.lease - ttl) > FolderMachine.fenceTimeout
    }

    /// The app must have stopped.
    func release(_ lease: FolderKeys.Lease) async throws(DataFailure) {
        unlink(deadlinePath)
        try await client.etcd("lease/revoke", ["ID": .text(lease.id)], at: endpoint)
    }

    /// Renews the lease, and tells the fence until when it is certain. Returns whether it has.
    ///
    /// A leader of etcd that is cut off still confirms renewals. So a linearizable read must follow in the same term.
    @discardableResult
    func renew(_ lease: FolderKeys.Lease) async -> Bool {
        let deadline = MonotonicClock.secondsSinceBoot() + Self.timeout.fence
        guard let renewal = try? await client.etcd("lease/keepalive", ["ID": .text(lease.id)], at: endpoint).result,
            renewal.ttl != nil, let response = try? await range(), response.header?.term == renewal.header.term,
            keys(in: response).lease == lease
        else { return false }
        return (try? AtomicFile.write(Array("\(deadline)\n".utf8), to: deadlinePath)) != nil
    }

    /// It is in memory, and `data/fence` reads it.
    private var deadlinePath: String { "/run/bramble/\(app).lease" }
}
