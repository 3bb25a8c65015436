/// The changes for one host at a provider that keeps a single value of each type.
struct HostUpdate {
    let host: String
    /// The new value of each type that changes; nil to delete it.
    var values: [DNSRecordType: String?] = [:]

    /// Validates `changes` and groups them by the host that `host` maps their names to.
    static func group(
        _ changes: [DNSChange], provider: String, host: (String) throws(DNSProviderError) -> String
    ) throws(DNSProviderError) -> [HostUpdate] {
        try DNSChange.validate(changes)
        var updates: [HostUpdate] = []
        for set in changes.map(\.recordSet) {
            let host = try host(set.name)
            let index = updates.firstIndex { $0.host == host } ?? updates.count
            if index == updates.count { updates.append(HostUpdate(host: host)) }
            let earlier = updates[index].values.updateValue(set.values.first, forKey: set.type)
            guard set.values.count <= 1, earlier == nil || earlier == .some(set.values.first) else {
                throw .refused("\(provider) keeps only one \(set.type.rawValue) value for \(host)")
            }
        }
        return updates
    }

    /// The value that is set for `type`; nil if it is deleted or doesn't change.
    func newValue(_ type: DNSRecordType) -> String? { values[type].flatMap { $0 } }

    /// Whether the record of `type` is deleted.
    func deletes(_ type: DNSRecordType) -> Bool { values[type] == .some(nil) }
}
