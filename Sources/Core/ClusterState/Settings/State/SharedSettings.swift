public import Wire

/// The cluster's settings and their history, as a state-based CRDT.
///
/// ``merge(_:)`` is commutative, associative and idempotent, apart from the numbers that it gives to winners. Nodes
/// always exchange the whole state, so a change is atomic, and a node that has a change also has everything that its author had.
public struct SharedSettings: Hashable, Sendable {
    /// The last write of one setting. A removal is kept for ever, so that no old file can bring the value back.
    struct Register: Hashable, Sendable {
        var stamp: ChangeStamp
        var lastWritten: String?
        /// For a protected path: the nonce of each change that added it, and whether a removal has seen that change.
        /// This is an observed-remove set, so an addition wins over a concurrent removal.
        var additions: [UInt64: Bool] = [:]

        var value: String? { additions.values.contains(false) ? SettingKey.protectedAreaValue : lastWritten }

        mutating func merge(_ other: Register) {
            additions.merge(other.additions) { $0 || $1 }
            // Only concurrent corrections of one undo have the same rank and different values.
            let isLower =
                stamp.rank == other.stamp.rank
                ? (lastWritten ?? "") < (other.lastWritten ?? "") : stamp.rank < other.stamp.rank
            if isLower { (stamp, lastWritten) = (other.stamp, other.lastWritten) }
        }
    }

    /// A change that would make the settings larger than this many bytes is refused.
    public static let maxByteCount = 256 << 10
    /// The history keeps this many changes.
    public static let maxHistoryCount = 100
    /// Older changes are also dropped when the history exceeds this many bytes. The latest one always stays.
    static let maxHistoryByteCount = 64 << 10

    private(set) var registers: [SettingKey: Register] = [:]
    /// The latest changes, newest first.
    public private(set) var history: [SettingsChange] = []
    /// The newest change that was dropped from the history. Without it, a merge could bring dropped changes back.
    private var historyFloor = HistoryPosition()
    /// Whether any node has offered its own values. Until then, the cluster has no settings that a joiner could take.
    var isEstablished = false
    /// The settings for which nodes had different values when they were upgraded.
    var conflicts: Set<SettingKey> = []
    /// Hashes of private pages that a node of an older version had, and that a node of this version lacked.
    var requiredProtection: Set<UInt32> = []
    /// Hashes of private pages that the cluster has taken over, or that a person has given up.
    var acceptedProtection: Set<UInt32> = []

    /// Creates the state of a cluster that has never set anything.
    public init() {}

    /// The highest change number in the history.
    public var number: UInt64 { history.first?.stamp.number ?? 0 }

    /// The highest change number. A change that only wrote hidden keys has a number, but isn't in the history.
    var highestNumber: UInt64 { registers.values.reduce(number) { max($0, $1.stamp.number) } }

    /// The number for a new change.
    var nextNumber: UInt64 { highestNumber + 1 }

    /// The settings that have ever been set, in no order.
    var writtenKeys: some Sequence<SettingKey> { registers.keys.lazy.filter { !$0.isSibling } }

    /// The settings that are not at their defaults.
    public var values: SettingValues {
        registers.reduce(into: [:]) { if !$1.key.isSibling { $0[$1.key] = $1.value.value } }
    }

    /// Whether any path is protected.
    var hasProtection: Bool { registers.contains { $0.key.isProtection && $0.value.value != nil } }

    /// The upgrade conflicts that no person has decided yet, sorted.
    public var openConflicts: [SettingKey] { conflicts.filter { stamp(of: $0)?.source == .firstFile }.sorted() }

    /// The settings that were changed after the nodes first read their files, sorted.
    public var changedKeys: [SettingKey] {
        registers.filter { $0.value.stamp.isByPerson && !$0.key.isSibling }.keys.sorted()
    }

    /// The stamp of a setting's last write; nil if the cluster has never set it.
    public func stamp(of key: SettingKey) -> ChangeStamp? { registers[key]?.stamp }

    /// The place of a setting's last write; nil unless a person has set it with this version or a later one.
    public func order(of key: SettingKey) -> CausalStamp? { self[write: key]?.order }

    /// The place that the next write of a setting has to follow; nil if there was no write.
    public func estimatedOrder(of key: SettingKey) -> CausalStamp? {
        self[write: key]?.estimatedOrder ?? registers[key.sibling]?.order
    }

    subscript(write key: SettingKey) -> OrderedWrite? {
        registers[key].map { OrderedWrite(register: $0, sibling: registers[key.sibling]) }
    }

    /// The approximate size of the settings without their history and their siblings, in bytes.
    var byteCount: Int {
        registers.filter { !$0.key.isSibling }.reduce(0) {
            $0 + $1.key.byteCount + ($1.value.lastWritten?.utf8.count ?? 0) + 64
        }
    }

    /// Writes a change with its place in the order. An edit from another home is skipped if a later one has come first.
    mutating func write(_ edits: [SettingEdit], stamp: ChangeStamp, clock: HybridClock) {
        let earlier = self
        var due: [SettingEdit] = []
        for edit in edits {
            let known = [earlier.estimatedOrder(of: edit.key)].compactMap { $0 }
            if let order = edit.order, known.contains(where: { $0.time >= order.time }) { continue }
            due.append(edit)
            let clock =
                known.isEmpty && edit.key.isGenerated ? HybridClock(legacyNumber: stamp.number, seconds: 0) : clock
            let opensPages = edit.key.isProtectedArea && edit.value == nil
            let order = edit.order ?? (opensPages ? clock.stamp(removing: known) : clock.stamp(after: known))
            registers[edit.key.sibling] = Register(order, stamp: stamp)
        }
        write(due, stamp: stamp)
        LostSettings.record(of: [earlier], in: &self)
    }

    /// Writes settings without a place in the order, and adds the change to the history.
    mutating func write(_ edits: [SettingEdit], stamp: ChangeStamp) {
        let differences = edits.filter { $0.order == nil || $0.value != registers[$0.key]?.value }.map {
            SettingsChange.Difference(key: $0.key, before: registers[$0.key]?.value, after: $0.value)
        }
        for edit in edits { write(edit, stamp: stamp) }
        record(differences, stamp: stamp)
    }

    /// Adds a change to the history without writing any setting.
    mutating func record(_ differences: [SettingsChange.Difference], stamp: ChangeStamp) {
        let differences = differences.filter(\.key.isInHistory)
        guard !differences.isEmpty else { return }
        mergeHistory([SettingsChange(stamp: stamp, differences: differences.sorted { $0.key < $1.key })])
    }

    /// Restores the values before a change. Protections that it added stay, because only a person may remove those.
    mutating func undo(_ nonce: UInt64, because reason: String) {
        guard let index = history.firstIndex(where: { $0.stamp.nonce == nonce && $0.undoReason == nil }) else { return }
        history[index].undoReason = reason
        var stamp = history[index].stamp
        stamp.source = .automaticUndo
        for difference in history[index].differences where !difference.key.isProtection || difference.after == nil {
            write(SettingEdit(difference.key, to: difference.before), stamp: stamp)
        }
    }

    /// Gives each undone setting the value of its latest change that still stands.
    ///
    /// An undo restores what the author had. That is wrong if the undone change had won over a concurrent one, or if
    /// the change before it was undone too.
    mutating func correctUndos() {
        for (index, change) in history.enumerated() where change.undoReason == nil {
            guard let winner = change.stamp.conflictWinner else { continue }
            history[index].undoReason = history.first { $0.stamp.nonce == winner }?.undoReason
        }
        let undone = registers.filter { $0.value.stamp.source == .automaticUndo && !$0.key.isProtectedArea }
        // Sorted, so that all nodes give the new entries the same numbers.
        for (key, register) in undone.sorted(by: { $0.key < $1.key }) {
            LostSettings.record(belowUndoOf: key, in: &self)
            let writes = writes(of: key)
            var value = register.lastWritten
            if let latest = writes.first(where: \.stands) {
                value = latest.difference.after
            } else if writes.contains(where: { $0.difference.after == value }) {
                value = writes.last?.difference.before
            }
            guard value != register.lastWritten else { continue }
            registers[key]?.lastWritten = value
            registers[key]?.stamp.seniority &+= 1
        }
    }

    /// Returns people's writes of a setting in the history, newest first. A write stands unless it was undone.
    func writes(of key: SettingKey) -> [(stamp: ChangeStamp, difference: SettingsChange.Difference, stands: Bool)] {
        history.filter(\.stamp.isByPerson).compactMap { change in
            change.differences.first { $0.key == key }.map {
                (change.stamp, $0, change.undoReason == nil || key.isProtection && $0.after != nil)
            }
        }
    }

    /// Writes one setting without adding to the history.
    mutating func write(_ edit: SettingEdit, stamp: ChangeStamp) {
        var register = Register(stamp: stamp, lastWritten: edit.value)
        // The change that this write undoes or keeps may have been renumbered.
        if let last = registers[edit.key]?.stamp, [last.nonce, last.kept.nonce].contains(stamp.nonce) {
            register.stamp.number = max(stamp.number, last.number)
        }
        if edit.key.isProtectedArea {
            // All first files share one tag, so a removal also covers those that it hasn't seen.
            let observed = Array(registers[edit.key]?.additions.keys ?? [:].keys) + [0]
            register.additions =
                edit.value == nil
                ? Dictionary(observed.map { ($0, true) }) { first, _ in first }
                : [stamp.source == .firstFile ? 0 : stamp.nonce: false]
            register.lastWritten = nil
        }
        registers[edit.key, default: register].merge(register)
    }

    /// Merges another node's state into this one.
    mutating func merge(_ other: SharedSettings) {
        let own = self
        for (key, register) in other.registers { registers[key, default: register].merge(register) }
        for (key, register) in other.registers where register != own.registers[key] && !key.isSibling {
            guard let theirs = other[write: key], let merged = own[write: key]?.merging(theirs) else { continue }
            (registers[key], registers[key.sibling]) = (merged.register, merged.sibling)
        }
        historyFloor = max(historyFloor, other.historyFloor)
        mergeHistory(other.history)
        isEstablished = isEstablished || other.isEstablished
        conflicts.formUnion(other.conflicts)
        requiredProtection.formUnion(other.requiredProtection)
        acceptedProtection.formUnion(other.acceptedProtection)
    }

    private mutating func mergeHistory(_ changes: [SettingsChange]) {
        let unique = Dictionary((history + changes).map { ($0.stamp.position, $0) }) {
            $0.undoReason ?? "" < $1.undoReason ?? "" ? $1 : $0
        }
        history = []
        var byteCount = 0
        for (position, change) in unique.sorted(by: { $0.key > $1.key }) where position > historyFloor {
            byteCount += change.byteCount
            if history.isEmpty || history.count < Self.maxHistoryCount && byteCount <= Self.maxHistoryByteCount {
                history.append(change)
            } else {
                historyFloor = position
            }
        }
    }
}

extension SharedSettings {
    /// The canonical encoding: equal states have equal bytes.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 1024)
        writer.writeList(registers.sorted { $0.key < $1.key }) { writer, entry in
            writer.writeKey(entry.key)
            writer.writeStamp(entry.value.stamp)
            writer.writeOptional(entry.value.lastWritten) { $0.writeText($1) }
            writer.writeList(entry.value.additions.sorted { $0.key < $1.key }) { writer, addition in
                writer.writeInteger(addition.key)
                writer.writeFlag(addition.value)
            }
        }
        writer.writeInteger(historyFloor.number)
        writer.writeInteger(historyFloor.nonce)
        writer.writeList(history) { $0.writeChange($1) }
        writer.writeFlag(isEstablished)
        writer.writeList(conflicts.sorted()) { $0.writeKey($1) }
        for hashes in [requiredProtection, acceptedProtection] {
            writer.writeList(hashes.sorted()) { $0.writeInteger($1) }
        }
        return writer.bytes
    }

    /// Decodes a state. Trailing bytes come from a newer version and are ignored.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        for _ in 0..<(try reader.readInteger(UInt32.self)) {
            let key = try reader.readKey()
            var register = Register(stamp: try reader.readStamp(), lastWritten: try reader.readOptionalText())
            for _ in 0..<(try reader.readInteger(UInt32.self)) {
                let nonce = try reader.readInteger(UInt64.self)
                register.additions[nonce] = try reader.readFlag()
            }
            registers[key] = register
        }
        historyFloor = HistoryPosition(number: try reader.readCounter(), nonce: try reader.readInteger())
        mergeHistory(try reader.readList { (reader) throws(DecodeError) in try reader.readChange() })
        isEstablished = try reader.readFlag()
        conflicts = Set(try reader.readList { (reader) throws(DecodeError) in try reader.readKey() })
        requiredProtection = Set(try reader.readList { (reader) throws(DecodeError) in try reader.readInteger() })
        acceptedProtection = Set(try reader.readList { (reader) throws(DecodeError) in try reader.readInteger() })
    }
}
