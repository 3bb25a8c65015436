/// One thing that can fail in one way, such as a node that can be gone.
public struct AlertSubject: Hashable, Comparable, Sendable {
    /// The way in which it fails.
    public let kind: Condition.Code
    /// The condition's subject, or a hash if that is too long for the name of a record.
    public let id: String

    private static let maxIDLength = 48

    /// Creates a subject.
    public init(_ kind: Condition.Code, _ id: String) {
        self.kind = kind
        self.id = id.utf8.count <= Self.maxIDLength ? id : Self.shortened(id)
    }

    /// Identifies the subject in shared records.
    package var recordID: String { "\(kind.rawValue) \(id)" }

    /// Orders subjects as messages list them: by kind.
    public static func < (left: Self, right: Self) -> Bool {
        left.kind == right.kind ? left.id < right.id : left.kind.position < right.kind.position
    }

    /// The start of the ID, and its FNV-1a hash.
    private static func shortened(_ id: String) -> String {
        let hash = id.utf8.reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return "\(id.filter(\.isASCII).prefix(36))...\(String(hash, radix: 16))"
    }
}
