internal import Wire

/// Identifies one cluster setting. It is the unit of a merge: concurrent writes to different keys both survive.
///
/// The parts are those of a dotted TOML key, such as `["https", "redirect"]`, `["app", "guestbook"]` or
/// `["protect", "/private", "users", "ann"]`.
public struct SettingKey: Hashable, Comparable, Sendable {
    /// The parts, outermost first.
    public let parts: [String]

    /// Creates a key.
    public init(_ parts: [String]) { self.parts = parts }

    /// Whether the key is a password-protected path or one of its users.
    public var isProtection: Bool { parts.first == "protect" }

    /// Whether the key says that a path is password-protected. Its users have keys of their own.
    public var isProtectedArea: Bool { isProtection && parts.count == 2 }

    /// The value of a key that ``isProtectedArea``.
    public static let protectedAreaValue = "{}"

    /// The start of the keys that record which values have come from linked homes.
    public static let receiptPrefix = ["files", "received"]

    /// Whether the key starts with ``receiptPrefix``. The history leaves these keys out, so no undo changes them.
    public var isReceipt: Bool { parts.starts(with: Self.receiptPrefix) }

    /// The key of this setting's receipt.
    public var receipt: SettingKey { SettingKey(Self.receiptPrefix + parts) }

    /// The start of the keys of this home's identity, the list of homes and the invitations. Older versions mask
    /// everything below `files`.
    public static let homesPrefix = ["files", "homes"]

    /// Whether the key starts with ``homesPrefix``. The history leaves these keys out, so no undo brings back a removed
    /// home or a used invitation.
    public var isHomeEntry: Bool { parts.starts(with: Self.homesPrefix) }

    /// The start of the keys of repositories' deploy keys.
    public static let deployKeyPrefix = ["files", "git", "key"]
    /// The start of the keys of git servers' pinned SSH keys.
    public static let hostKeyPrefix = ["files", "git", "host"]

    /// Whether the key starts with ``deployKeyPrefix``. The history leaves these keys out, so no undo deletes one.
    public var isDeployKey: Bool { parts.starts(with: Self.deployKeyPrefix) }

    /// Whether the key starts with ``hostKeyPrefix``. The history leaves these keys out, so no undo unpins a host.
    public var isHostKey: Bool { parts.starts(with: Self.hostKeyPrefix) }

    /// The start of the keys of the recovery key for backups and its confirmation.
    public static let backupPrefix = ["files", "backup"]

    /// Whether the key starts with ``backupPrefix``. The history leaves these keys out, so no undo loses the key or
    /// brings back a replaced one.
    public var isBackupEntry: Bool { parts.starts(with: Self.backupPrefix) }

    /// The start of the keys of ``ClosedPages``. A path and a name follow.
    static let closedPagesPrefix = ["files", "private"]

    /// Whether the key belongs to ``ClosedPages``. The history leaves these keys out, so no undo opens a release.
    public var isClosedPagesEntry: Bool { parts.count == 4 && parts.starts(with: Self.closedPagesPrefix) }

    /// Whether the history has this key's changes.
    var isInHistory: Bool { !isReceipt && !isProvisionalMarker && !isGenerated && !isClosedPagesEntry }

    /// Orders keys by their parts.
    public static func < (left: SettingKey, right: SettingKey) -> Bool {
        left.parts.lexicographicallyPrecedes(right.parts)
    }
}

/// Cluster settings by key. Each value is one line of canonical TOML, which this target treats as opaque.
public typealias SettingValues = [SettingKey: String]

/// A write to one cluster setting.
public struct SettingEdit: Hashable, Sendable {
    /// The setting.
    public let key: SettingKey
    /// The new value; nil to go back to the default.
    public let value: String?
    /// The place of a change that was made in another home; nil for a new change.
    public var order: CausalStamp?

    /// Creates an edit.
    public init(_ key: SettingKey, to value: String?) { (self.key, self.value) = (key, value) }
}

extension SettingValues {
    /// Returns the values after these edits.
    public func applying(_ edits: [SettingEdit]) -> SettingValues {
        edits.reduce(into: self) { $0[$1.key] = $1.value }
    }
}

extension ByteWriter {
    /// Writes a text of any length.
    mutating func writeText(_ text: String) {
        writeInteger(UInt32(text.utf8.count))
        writeBytes(text.utf8)
    }

    mutating func writeFlag(_ flag: Bool) { writeInteger(UInt8(flag ? 1 : 0)) }

    mutating func writeList<Element>(_ elements: [Element], _ write: (inout ByteWriter, Element) -> Void) {
        writeInteger(UInt32(elements.count))
        for element in elements { write(&self, element) }
    }

    mutating func writeKey(_ key: SettingKey) { writeList(key.parts) { $0.writeText($1) } }

    mutating func writeEdits(_ edits: [SettingEdit]) {
        writeList(edits) { writer, edit in
            writer.writeKey(edit.key)
            writer.writeOptional(edit.value) { $0.writeText($1) }
        }
    }

    mutating func writeValues(_ values: SettingValues) {
        writeEdits(values.sorted { $0.key < $1.key }.map { SettingEdit($0.key, to: $0.value) })
    }
}

extension ByteReader {
    mutating func readText() throws(DecodeError) -> String {
        let count = try readInteger(UInt32.self)
        guard let text = String(validating: try readBytes(Int(count)), as: UTF8.self) else { throw .badValue }
        return text
    }

    mutating func readOptionalText() throws(DecodeError) -> String? {
        try readOptional { (reader) throws(DecodeError) in try reader.readText() }
    }

    mutating func readFlag() throws(DecodeError) -> Bool { try readInteger(UInt8.self) != 0 }

    /// Reads a list. Every element must consume at least one byte, so the input's length bounds the allocation.
    mutating func readList<Element>(
        _ read: (inout ByteReader) throws(DecodeError) -> Element
    ) throws(DecodeError) -> [Element] {
        var elements: [Element] = []
        for _ in 0..<(try readInteger(UInt32.self)) { elements.append(try read(&self)) }
        return elements
    }

    mutating func readKey() throws(DecodeError) -> SettingKey {
        SettingKey(try readList { (reader) throws(DecodeError) in try reader.readText() })
    }

    mutating func readEdits() throws(DecodeError) -> [SettingEdit] {
        try readList { (reader) throws(DecodeError) in
            SettingEdit(try reader.readKey(), to: try reader.readOptionalText())
        }
    }

    mutating func readValues() throws(DecodeError) -> SettingValues { SettingValues().applying(try readEdits()) }
}
