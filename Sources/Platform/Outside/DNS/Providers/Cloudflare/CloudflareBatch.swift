/// The body and the result of `POST /dns_records/batch`, which Cloudflare runs as one transaction.
struct CloudflareBatch: Codable, Hashable, Sendable {
    var deletes: [CloudflareRecord]?
    var patches: [CloudflareRecord]?
    var posts: [CloudflareRecord]?

    var isEmpty: Bool { deletes == nil && patches == nil && posts == nil }

    /// Adds the operations for `change`, given all `records` at its name.
    ///
    /// Addresses are patched, which keeps what the owner has set, such as `proxied`. Texts are deleted and created, so
    /// that their ID changes and a concurrent batch refers to a record that is gone.
    mutating func add(_ change: DNSChange, records: [CloudflareRecord], ttl: Int) {
        let set = change.recordSet
        let old = records.filter { $0.type == set.type.rawValue }
        var (missing, surplus) = (set.values, [CloudflareRecord]())
        for record in old {
            if let index = missing.firstIndex(of: record.value) {
                missing.remove(at: index)
            } else {
                surplus.append(record)
            }
        }
        guard !missing.isEmpty || !surplus.isEmpty else {
            // With expected values, the patch makes the batch depend on the record.
            for record in old where change.expected != nil || (record.ttl != ttl && record.proxied != true) {
                patch(record, content: record.content, ttl: ttl)
            }
            return
        }
        let isText = set.type == .txt
        let isProxied = records.contains { $0.proxied == true }
        for value in missing {
            let replaced = surplus.popLast()
            if let replaced, !isText {
                patch(replaced, content: value, ttl: ttl)
                continue
            }
            if let replaced { delete(replaced) }
            let record = CloudflareRecord(
                name: set.name, type: set.type.rawValue, content: isText ? TXTFormat.quoted(value) : value,
                ttl: isProxied && !isText ? 1 : ttl, proxied: isText ? nil : isProxied, comment: replaced?.comment,
                tags: replaced?.tags)
            posts = (posts ?? []) + [record]
        }
        for record in surplus { delete(record) }
    }

    mutating func delete(_ record: CloudflareRecord) { deletes = (deletes ?? []) + [CloudflareRecord(id: record.id)] }

    private mutating func patch(_ record: CloudflareRecord, content: String?, ttl: Int) {
        // A proxied record always has the automatic TTL.
        let patch = CloudflareRecord(
            id: record.id, name: record.name, type: record.type, content: content, ttl: record.proxied == true ? 1 : ttl
        )
        patches = (patches ?? []) + [patch]
    }
}
