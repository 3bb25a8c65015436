/// The place of a token in the shared records.
///
/// All tokens have the same kind, whose tombstones no version purges. Versions without scopes only know the slots
/// whose ID is a plain number, so they never reuse the others or send them to another home.
public struct TokenSlot: Hashable, Sendable {
    /// The tokens that share a range of slots. The raw value is the prefix of their IDs.
    public enum Group: String, Hashable, Sendable, CaseIterable {
        /// Tokens that publish every site.
        case unscoped = ""
        /// Tokens that publish one site or app.
        case scoped = "scoped-"
        /// Tokens that read or administer. They never reach another home.
        case local = "local-"
    }

    /// The slot's group.
    public let group: Group
    /// The slot's number in its group.
    public let number: UInt64

    /// Creates a slot.
    public init(_ group: Group, _ number: UInt64) { (self.group, self.number) = (group, number) }

    /// Parses the ID of a record.
    init?(id: Substring) {
        let digits = id.drop { !$0.isNumber }
        guard let group = Group(rawValue: String(id[..<digits.startIndex])), let number = UInt64(digits) else {
            return nil
        }
        self.init(group, number)
    }

    /// The key of the slot's record.
    public var key: RecordKey<UploadToken> { RecordKey("\(group.rawValue)\(number)") }
}
