public import ClusterState
internal import Publishing
public import Wire

/// The message on a link's state channel. A home sends it when the link comes up, and whenever it changes.
public struct SyncState: Hashable, Sendable {
    /// The home's shared entries; nil if it only follows, or isn't ready to give any.
    public var entries: [SyncKey: SyncEntry]?
    /// The release of the main site as the home names it; empty if nothing was published, or the home is joining.
    public var release: String
    /// What the home can't take from the others, in at most 255 bytes; empty if there is nothing.
    public var problem: String
    /// The `release` of each home that this one has a link to, for the homes that have none to it.
    public var linkedReleases: [HomeID: String] = [:]
    /// Whether all running nodes of the home enforce closed pages. Older versions don't send it.
    public var keepsPagesClosed = false

    /// The maximum number of entries.
    static let maxEntryCount = 8192
    private static let messageType: UInt8 = 1

    /// Creates a state.
    public init(entries: [SyncKey: SyncEntry]?, release: String = "", problem: String = "") {
        (self.entries, self.release, self.problem) = (entries, release, problem)
    }

    /// Returns the state without the settings and programs that must not cross.
    public func keepingSettings(where crosses: (SettingKey) -> Bool) -> SyncState {
        var state = self
        state.entries = entries?.filter { $0.key.setting.map(crosses) ?? !AppSite.unshared.contains($0.key.host) }
        return state
    }

    /// The message. Each entry has a length, so that a version can skip the kinds and fields that it doesn't know.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 1024)
        writer.writeInteger(Self.messageType)
        writer.writeString(release)
        writer.writeString(problem)
        writer.writeOptional(entries) { writer, entries in
            writer.writeInteger(UInt32(entries.count))
            for (key, entry) in entries.sorted(by: { $0.key < $1.key }) {
                var fields = ByteWriter()
                fields.writeSyncKey(key)
                fields.writeSyncStamp(entry.stamp)
                fields.writeSyncValue(entry.value)
                entry.order?.write(to: &fields)
                writer.writeInteger(UInt32(fields.bytes.count))
                writer.writeBytes(fields.bytes)
            }
        }
        let linked = linkedReleases.sorted { $0.key < $1.key }.prefix(HomeList.maxCount)
        writer.writeInteger(UInt8(linked.count))
        for (home, release) in linked {
            writer.writeInteger(home.value)
            writer.writeString(release)
        }
        writer.writeInteger(UInt8(keepsPagesClosed ? 1 : 0))
        return writer.bytes
    }

    /// Decodes a message; nil if it is of a later version's type.
    public static func decode(_ bytes: [UInt8]) throws(DecodeError) -> SyncState? {
        var reader = ByteReader(bytes)
        guard try reader.readInteger(UInt8.self) == messageType else { return nil }
        let (release, problem) = (try reader.readString(), try reader.readString())
        let entries = try reader.readOptional { (reader) throws(DecodeError) in try readEntries(from: &reader) }
        var state = SyncState(entries: entries, release: release, problem: problem)
        let count = try reader.readInteger(UInt8.self)
        for _ in 0..<min(Int(count), HomeList.maxCount) {
            let home = HomeID(try reader.readInteger())
            state.linkedReleases[home] = try reader.readString()
        }
        state.keepsPagesClosed = (try? reader.readInteger(UInt8.self)) == 1
        return state
    }

    private static func readEntries(from reader: inout ByteReader) throws(DecodeError) -> [SyncKey: SyncEntry] {
        let count = try reader.readInteger(UInt32.self)
        guard count <= maxEntryCount else { throw .badValue }
        var entries: [SyncKey: SyncEntry] = [:]
        for _ in 0..<count {
            var fields = ByteReader(try reader.readBytes(Int(try reader.readInteger(UInt32.self))))
            guard let key = try fields.readSyncKey() else { continue }
            let (stamp, value) = (try fields.readSyncStamp(), try fields.readSyncValue(of: key))
            guard stamp.isShared, value != nil || key != .mainSite && !key.isSuperseded else { throw .badValue }
            entries[key] = SyncEntry(value: value, stamp: stamp, order: try? CausalStamp(from: &fields))
        }
        return entries
    }
}
