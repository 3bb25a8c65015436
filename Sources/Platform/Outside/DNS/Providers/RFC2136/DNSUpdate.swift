/// Builds an UPDATE message (RFC 2136 §2).
struct DNSUpdate {
    /// The type that stands for all types.
    private static let anyKind = DNSRecord.Kind(rawValue: 255)

    private(set) var message: DNSMessage

    init(zone: String) {
        message = DNSMessage(flags: DNSMessage.Flag.updateOpcode, questions: [.init(name: zone, kind: .soa)])
    }

    /// Adds the prerequisite that `name` has a record of its own (§2.4.4).
    mutating func requireInUse(_ name: String) {
        message.answers.append(DNSRecord(name: name, kind: Self.anyKind, recordClass: DNSRecord.Class.any))
    }

    /// Adds the prerequisites and the updates for `change`.
    mutating func add(_ change: DNSChange, ttl: Int) {
        let set = change.recordSet
        let (name, kind) = (set.name, DNSRecord.Kind(set.type))
        // A server silently ignores records that are added next to a CNAME (§3.4.2.2).
        message.answers.append(DNSRecord(name: name, kind: .cname, recordClass: DNSRecord.Class.none))
        if change.expected == [] {
            message.answers.append(DNSRecord(name: name, kind: kind, recordClass: DNSRecord.Class.none))
        }
        message.answers += (change.expected ?? []).map {
            DNSRecord(name: name, kind: kind, content: .init($0, type: set.type))
        }
        message.authorities.append(DNSRecord(name: name, kind: kind, recordClass: DNSRecord.Class.any))
        message.authorities += set.values.map {
            DNSRecord(name: name, kind: kind, ttl: UInt32(clamping: ttl), content: .init($0, type: set.type))
        }
    }
}
