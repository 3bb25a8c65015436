internal import Wire

/// Says who wrote a setting and when. `OrderedWrite` keeps its rank in line with the order of changes.
public struct ChangeStamp: Hashable, Sendable {
    /// How a change came about.
    public enum Source: UInt8, Hashable, Sendable {
        /// A command.
        case command = 1
        /// An edit of a node's `bramble.toml`.
        case file = 2
        /// A node's own values, for settings that the cluster had never set. They lose against any other write.
        case firstFile = 3
        /// A node joined, and the cluster's values replaced its own. Only the history has such stamps.
        case join = 4
        /// The change with this number made a node worse off, so the values before it were restored.
        case automaticUndo = 5
    }

    /// A Lamport clock: one more than the highest number that the author knew. Concurrent changes may share it.
    public internal(set) var number: UInt64
    /// A random number that identifies the change.
    public let nonce: UInt64
    /// How the change came about.
    public internal(set) var source: Source
    /// The name of the node that made the change, or of the linked home that it came from.
    public let author: String
    /// Seconds since 1970; 0 if the author's clock wasn't set.
    public let time: UInt64
    /// Orders concurrent `firstFile` writes: the higher value wins. For an automatic undo, counts its corrections.
    /// Otherwise it is 0, or ``conflictWinner``.
    var seniority: UInt64 = 0

    /// For an entry of ``LostSettings``, the nonce of the change that has won.
    public var conflictWinner: UInt64? { source == .command && seniority != 0 ? seniority : nil }

    /// Whether the change comes from a command or from an edit of a file.
    public var isByPerson: Bool { source == .command || source == .file }

    /// Whether two stamps are those of one write, which may have been renumbered.
    public func isSameWrite(as other: ChangeStamp?) -> Bool { nonce == other?.nonce && source == other?.source }

    /// Orders the writes of one setting. An automatic undo ranks directly above the change that it undoes, so it never
    /// overwrites a later or concurrent winner.
    var rank: (UInt8, UInt64, UInt64, UInt64) {
        source == .firstFile
            ? (0, seniority, nonce, 0) : (1, number, nonce, source == .automaticUndo ? 1 &+ seniority : 0)
    }

    var position: HistoryPosition { HistoryPosition(number: number, nonce: nonce) }
}

/// The place of a change in the history.
struct HistoryPosition: Hashable, Comparable, Sendable {
    var number: UInt64 = 0
    var nonce: UInt64 = 0

    static func < (left: Self, right: Self) -> Bool { (left.number, left.nonce) < (right.number, right.nonce) }
}

/// One entry of the history. Its values include secrets, so that it can be undone: mask them before display.
public struct SettingsChange: Hashable, Sendable {
    /// One setting's values before and after the change; nil is the default.
    public struct Difference: Hashable, Sendable {
        /// The setting.
        public let key: SettingKey
        /// The value before the change.
        public let before: String?
        /// The value after the change.
        public let after: String?
    }

    /// Who made the change, and when.
    public let stamp: ChangeStamp
    /// The settings that changed, sorted by key.
    public let differences: [Difference]
    /// Why the change was undone automatically; nil if it wasn't.
    public internal(set) var undoReason: String?

    /// The approximate size of the encoding, in bytes.
    var byteCount: Int {
        differences.reduce(64) { $0 + $1.key.byteCount + ($1.before?.utf8.count ?? 0) + ($1.after?.utf8.count ?? 0) }
    }
}

extension SettingKey {
    /// The approximate size of the encoding, in bytes.
    var byteCount: Int { parts.reduce(4) { $0 + 4 + $1.utf8.count } }
}

extension ByteWriter {
    mutating func writeStamp(_ stamp: ChangeStamp) {
        for value in [stamp.number, stamp.nonce, stamp.time, stamp.seniority] { writeInteger(value) }
        writeInteger(stamp.source.rawValue)
        writeString(stamp.author)
    }

    mutating func writeChange(_ change: SettingsChange) {
        writeStamp(change.stamp)
        writeList(change.differences) { writer, difference in
            writer.writeKey(difference.key)
            writer.writeOptional(difference.before) { $0.writeText($1) }
            writer.writeOptional(difference.after) { $0.writeText($1) }
        }
        writeOptional(change.undoReason) { $0.writeText($1) }
    }
}

extension ByteReader {
    mutating func readStamp() throws(DecodeError) -> ChangeStamp {
        let (number, nonce) = (try readCounter(), try readInteger(UInt64.self))
        let (time, seniority) = (try readInteger(UInt64.self), try readInteger(UInt64.self))
        guard let source = ChangeStamp.Source(rawValue: try readInteger()) else { throw .badValue }
        return ChangeStamp(
            number: number, nonce: nonce, source: source, author: try readString(), time: time, seniority: seniority)
    }

    mutating func readChange() throws(DecodeError) -> SettingsChange {
        let stamp = try readStamp()
        let differences = try readList { (reader) throws(DecodeError) in
            SettingsChange.Difference(
                key: try reader.readKey(), before: try reader.readOptionalText(), after: try reader.readOptionalText())
        }
        return SettingsChange(stamp: stamp, differences: differences, undoReason: try readOptionalText())
    }
}
