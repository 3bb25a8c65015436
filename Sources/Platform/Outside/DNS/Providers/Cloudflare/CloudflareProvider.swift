/// DNS at Cloudflare. Its API has no conditional writes, so expected values are compared first and read back after.
struct CloudflareProvider: DNSProvider {
    let api: CloudflareAPI
    let capabilities = DNSProviderCapabilities(txt: .full, minTTL: 60)

    func recordSets(named name: String, types: [DNSRecordType]) async throws(DNSProviderError) -> [DNSRecordSet] {
        let name = DNSName.normalized(name)
        let zone = try await api.zones.zone(of: name, lookup: api.zoneID)
        let records = try await records(named: name, in: zone)
        return types.compactMap { type in
            let matches = records.filter { $0.type == type.rawValue }
            return matches.first.map {
                DNSRecordSet(name: name, type: type, ttl: $0.ttl ?? 1, values: matches.map(\.value))
            }
        }
    }

    func apply(_ changes: [DNSChange]) async throws(DNSProviderError) {
        for (zone, changes) in try await api.zones.batches(of: changes, lookup: api.zoneID) {
            let current = try await records(for: changes, in: zone)
            var batch = CloudflareBatch()
            for change in changes {
                let records = current[change.recordSet.name] ?? []
                try change.checkExpected(against: Self.records(of: change, in: current).map(\.value))
                batch.add(change, records: records, ttl: change.ttl(atLeast: capabilities.minTTL))
            }
            guard !batch.isEmpty else { continue }
            let created = try await run(batch, for: changes, in: zone).posts ?? []
            try await readBack(changes.filter { $0.expected != nil }, created: Set(created.compactMap(\.id)), in: zone)
        }
    }

    /// Runs `batch`. Cloudflare doesn't document its error for a record that a concurrent batch has deleted, so any
    /// refusal is a `conflict` if the records no longer have the expected values.
    private func run(
        _ batch: CloudflareBatch, for changes: [DNSChange], in zone: String
    ) async throws(DNSProviderError) -> CloudflareBatch {
        do {
            return try await api.run(batch, in: zone)
        } catch {
            guard case .refused = error else { throw error }
            let guarded = changes.filter { $0.expected != nil }
            let current = try await records(for: guarded, in: zone)
            for change in guarded {
                try change.checkExpected(against: Self.records(of: change, in: current).map(\.value))
            }
            throw error
        }
    }

    /// Throws `conflict` if a concurrent batch changed the same records. Deletes what this one created among them, so
    /// that the values of both don't stay side by side.
    private func readBack(_ changes: [DNSChange], created: Set<String>, in zone: String) async throws(DNSProviderError)
    {
        let current = try await records(for: changes, in: zone)
        var (undo, hasConflict) = (CloudflareBatch(), false)
        for change in changes {
            let records = Self.records(of: change, in: current)
            guard Set(records.map(\.value)) != Set(change.recordSet.values) else { continue }
            hasConflict = true
            for record in records where record.id.map(created.contains) == true { undo.delete(record) }
        }
        if !undo.isEmpty { _ = try? await api.run(undo, in: zone) }
        if hasConflict { throw .conflict }
    }

    private func records(named name: String, in zone: String) async throws(DNSProviderError) -> [CloudflareRecord] {
        let records = try await api.records(named: name, in: zone)
        if let alias = records.first(where: { $0.type == "CNAME" }) {
            throw .cname(at: name, target: alias.content.map(DNSName.ascii))
        }
        return records
    }

    /// The records at the names of `changes`. The first name is read last: it guards the others, so it should be fresh.
    private func records(
        for changes: [DNSChange], in zone: String
    ) async throws(DNSProviderError) -> [String: [CloudflareRecord]] {
        var byName: [String: [CloudflareRecord]] = [:]
        for name in changes.reversed().map(\.recordSet.name) where byName[name] == nil {
            byName[name] = try await records(named: name, in: zone)
        }
        return byName
    }

    private static func records(of change: DNSChange, in byName: [String: [CloudflareRecord]]) -> [CloudflareRecord] {
        byName[change.recordSet.name]?.filter { $0.type == change.recordSet.type.rawValue } ?? []
    }
}
