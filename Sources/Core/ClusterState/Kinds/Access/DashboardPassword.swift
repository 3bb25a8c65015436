public import Wire

/// What a password of the dashboard allows.
public enum DashboardRole: String, Codable, Hashable, Sendable, CaseIterable {
    /// Everything.
    case admin
    /// Reading the statistics.
    case read

    /// The rights of a session with this role.
    public var scope: TokenScope { self == .admin ? .admin : .read }
}

/// One of the dashboard's passwords, with the key that signs its sessions. Both are secrets.
///
/// It is a record and not a setting, so no history has it, no undo restores it, and no other home gets it.
public struct DashboardPassword: Hashable, Sendable {
    /// Where a password comes from, which decides between concurrent writes.
    public enum Source: Hashable, Sendable {
        /// A file on a card that starts for the first time. It may be from an old image, so it replaces nothing.
        case newCard
        /// The browser, in a new cluster. It replaces nothing, but wins over a concurrent `newCard`.
        case firstInBrowser
        /// The owner. Of two concurrent changes, the later one wins.
        case owner
    }

    /// The bcrypt hash; nil if the password was removed. A removal is no tombstone, which could be purged.
    public let hash: String?
    /// The HMAC key of the sessions. Each password has a new one, so a change ends them all.
    public internal(set) var sessionKey: [UInt8]
    /// The place of the owner's change; nil for other sources and older versions.
    var stamp: CausalStamp?

    private static let keyByteCount = 32

    /// Creates a password with a new session key.
    public init(hash: String?, using random: inout some RandomNumberGenerator) {
        self.hash = hash
        sessionKey = (0..<Self.keyByteCount).map { _ in UInt8.random(in: .min ... .max, using: &random) }
    }
}

extension DashboardPassword: RecordValue {
    /// The first word of the records' names.
    public static let kind = "password"
    /// A password fits into one record.
    public static let isMultipart = false

    /// Decodes a password.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        hash = try reader.readOptional { (reader) throws(DecodeError) in try reader.readString() }
        sessionKey = Array(try reader.readBytes(Self.keyByteCount))
        stamp = try? CausalStamp(from: &reader)
    }

    /// Encodes the password.
    public func write(to writer: inout ByteWriter) {
        writer.writeOptional(hash) { $0.writeString($1) }
        writer.writeBytes(sessionKey)
        stamp?.write(to: &writer)
    }

    fileprivate static let newCardCount: UInt64 = 1
    fileprivate static let firstInBrowserCount: UInt64 = 2

    static func key(_ role: DashboardRole) -> RecordKey<DashboardPassword> { RecordKey(role.rawValue) }

    /// The record with the stamp of the last password that has lost against a concurrent one.
    fileprivate static func loserName(_ role: DashboardRole) -> String { key(role).name + " lost" }
}

extension SharedRecords {
    /// Returns the password of a role; nil if it has none.
    public func password(_ role: DashboardRole) -> DashboardPassword? {
        self[DashboardPassword.key(role)].flatMap { $0.hash == nil ? nil : $0 }
    }

    /// Whether the role has a password, or had one that was removed.
    public func hasEverHadPassword(_ role: DashboardRole) -> Bool { passwordVersion(role) > 0 }

    /// Whether a person has set the admin password in this cluster. One from a new card doesn't count, because all
    /// cards may have it.
    public var isAdminPasswordChosen: Bool { passwordVersion(.admin) > DashboardPassword.newCardCount }

    /// Returns the place of a change of the password of which the present one's author didn't know; nil if there is none.
    public func lostPassword(_ role: DashboardRole) -> CausalStamp? {
        var reader = ByteReader(self[DashboardPassword.loserName(role)] ?? [])
        guard let lost = try? CausalStamp(from: &reader) else { return nil }
        return passwordStamp(role)?.includes(lost) == false ? lost : nil
    }

    fileprivate func passwordStamp(_ role: DashboardRole) -> CausalStamp? { self[DashboardPassword.key(role)]?.stamp }

    fileprivate func passwordVersion(_ role: DashboardRole) -> UInt64 {
        version(of: DashboardPassword.key(role).name)?.count ?? 0
    }
}

extension RecordReplica {
    /// Sets or removes a password on every node. Returns false if the source may not replace the present one, or if
    /// there are too many records.
    public mutating func setPassword(
        _ password: DashboardPassword, for role: DashboardRole, source: DashboardPassword.Source
    ) -> Bool {
        let current = records.passwordVersion(role)
        var (password, author) = (password, node)
        let count: UInt64
        switch source {
        case .owner:
            // Older versions count seconds, so the rest of the time takes the place of the tie-breaker.
            let legacy = HybridClock(legacyNumber: 0, seconds: max(current, DashboardPassword.firstInBrowserCount) + 1)
            let known = [records.passwordStamp(role) ?? legacy.stamp(after: []), records.lostPassword(role)]
            let stamp = clock.stamp(after: known.compactMap { $0 })
            (password.stamp, author) = (stamp, NodeID(high: stamp.time.rawValue, low: node.low))
            count = stamp.time.milliseconds / 1000 < current ? current + 1 : stamp.time.milliseconds / 1000
        case .newCard where current == 0: count = DashboardPassword.newCardCount
        case .firstInBrowser where current == 0: count = DashboardPassword.firstInBrowserCount
        case .newCard, .firstInBrowser: return false
        }
        var writer = ByteWriter()
        password.write(to: &writer)
        let version = SharedRecord.Version(count: count, node: author)
        guard let record = SharedRecord(DashboardPassword.key(role).name, version, writer.bytes) else { return false }
        establishOrigin()
        return insert(record)
    }

    /// Notes the passwords of an earlier state that have lost unseen. Their hashes aren't kept.
    mutating func recordLostPasswords(since earlier: SharedRecords) {
        for role in DashboardRole.allCases {
            guard let lost = earlier.passwordStamp(role), records.passwordStamp(role)?.includes(lost) == false else {
                continue
            }
            var writer = ByteWriter()
            lost.write(to: &writer)
            set(DashboardPassword.loserName(role), to: writer.bytes)
        }
    }
}
