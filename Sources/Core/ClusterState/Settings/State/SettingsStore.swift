public import Wire

/// Everything that one node knows about the cluster's settings, and keeps on its disk.
public struct SettingsStore: Hashable, Sendable {
    /// Why a node has values of its own that the cluster hasn't seen.
    public enum OfferKind: UInt8, Hashable, Sendable {
        /// They are from the first file that the node read. They fill in what the cluster has never set.
        case firstFile = 1
        /// The node was given another key. If its new cluster already has settings, only protections fill in.
        case newKey = 2
        /// The node ran a version without cluster settings. As `firstFile`, but it keeps a value that conflicts.
        case upgrade = 3
        /// A person admitted the node to another cluster. Its values only go to the history.
        case admitted = 4
        /// The stored settings were damaged, so only the file's are left. The node waits for those of a peer or a home.
        case damaged = 5

        /// Whether the node waits for another one to establish the cluster's settings.
        var isPassive: Bool { self == .admitted || self == .damaged }
    }

    /// A node's own values. They are in force on that node until it has met a peer, or is changed by a person.
    struct Offer: Hashable, Sendable {
        var kind: OfferKind
        var values: SettingValues
        var time: UInt64
    }

    /// The fingerprint of the cluster's newest key; 0 if unknown.
    var keyFingerprint: UInt64 = 0
    /// The cluster in which `shared` originated.
    var lineage = Lineage.none
    /// The part that all nodes have.
    public internal(set) var shared = SharedSettings()
    var offer: Offer?
    /// The values that this node had before its upgrade, which it keeps while they conflict; nil if it wasn't upgraded.
    var valuesBeforeUpgrade: SettingValues?
    /// What the node last read from its file.
    public internal(set) var baseline = FileBaseline()
    /// The edits that were made to the file while the daemon was stopped. They are in force on this node at once, and
    /// proposed when it has found its peers. Not saved: the next start finds them again.
    public var startupProposal: SettingsProposal?

    /// Creates the store of a node without a file.
    public init() {}

    /// Creates the store of a node that reads its file for the first time.
    /// - Parameter values: The file's cluster settings that differ from the defaults.
    public init(_ kind: OfferKind, values: SettingValues, baseline: FileBaseline, time: UInt64 = 0) {
        (offer, self.baseline) = (Offer(kind: kind, values: values, time: time), baseline)
    }

    /// The settings in force on this node.
    public var values: SettingValues { settledValues.applying(startupProposal?.edits ?? []) }

    /// The settings in force, least recently written first.
    public var orderedValues: [(key: SettingKey, value: String)] {
        let ranked = values.map { (entry: $0, rank: shared.stamp(of: $0.key)?.rank ?? (2, 0, 0, 0)) }
        return ranked.sorted { $0.rank == $1.rank ? $0.entry.key < $1.entry.key : $0.rank < $1.rank }.map(\.entry)
    }

    /// Whether the stored settings were damaged, and have not been replaced.
    public var isDamaged: Bool { offer?.kind == .damaged }

    /// The settings in force without `startupProposal`.
    var settledValues: SettingValues {
        var values = shared.values
        for (key, value) in offer?.values ?? [:] where shared.stamp(of: key) == nil { values[key] = value }
        if let valuesBeforeUpgrade { for key in shared.openConflicts { values[key] = valuesBeforeUpgrade[key] } }
        return values
    }

    /// Whether this node enforces, or may have lost, a protection that its peers can't get from `shared` yet.
    var hasUnsharedProtection: Bool {
        isDamaged || offer.map { $0.kind != .admitted && $0.values.keys.contains(where: \.isProtection) } == true
            || startupProposal?.edits.contains { $0.key.isProtection && $0.value != nil } == true
    }

    /// Makes the settings valid under any cluster key, because the node has lost its key.
    public mutating func detachFromKey() { keyFingerprint = 0 }

    /// Marks `shared` as the settings of a cluster.
    mutating func establish(nonce: UInt64) {
        shared.isEstablished = true
        // An absorbed origin must not be used again, or the nodes that know of it would keep discarding it.
        lineage.establishOrigin(from: lineage.absorbed.contains(keyFingerprint) ? nonce : keyFingerprint)
    }

    /// Fills in the offered values that the cluster has never set, and adds the others to the history.
    mutating func resolveOffer(author: String, seniority: UInt64, using random: inout SeededGenerator) {
        guard let offer else { return }
        let isJoining = shared.isEstablished
        let fills = offer.values.filter { key, _ in
            // A user of a path whose protection was removed would bring that protection back.
            let area = SettingKey(Array(key.parts.prefix(2)))
            guard shared.stamp(of: key) == nil,
                !key.isProtection || shared.stamp(of: area) == nil || shared.registers[area]?.value != nil
            else { return false }
            // A node brings its releases along to another cluster.
            if key.isClosedPagesEntry { return true }
            return !isJoining || offer.kind != .admitted && (offer.kind != .newKey || key.isProtection)
        }
        func stamp(_ source: ChangeStamp.Source, after number: UInt64) -> ChangeStamp {
            ChangeStamp(
                number: number + 1, nonce: random.next(), source: source, author: author, time: offer.time,
                seniority: seniority)
        }
        shared.write(fills.map { SettingEdit($0.key, to: $0.value) }, stamp: stamp(.firstFile, after: shared.number))
        let values = shared.values
        let replaced = offer.values.filter { values[$0.key] != $0.value }.map {
            SettingsChange.Difference(key: $0.key, before: $0.value, after: values[$0.key])
        }
        shared.record(replaced, stamp: stamp(.join, after: shared.number))
        if offer.kind == .upgrade { valuesBeforeUpgrade = offer.values }
        self.offer = nil
        establish(nonce: random.next())
    }

    /// Marks the settings for which another upgraded node had another value, and forgets those that a person has set.
    mutating func updateConflicts() {
        for (key, value) in valuesBeforeUpgrade ?? [:] {
            if shared.stamp(of: key)?.source != .firstFile {
                valuesBeforeUpgrade?[key] = nil
            } else if shared.registers[key]?.value != value {
                shared.conflicts.insert(key)
            }
        }
    }

    /// Turns the settings in force into an offer, because the node now belongs to another cluster.
    /// - Parameter bringsPeers: Whether the nodes of the former cluster follow, and must discard its settings too.
    mutating func leaveCluster(as kind: OfferKind, bringsPeers: Bool) {
        let values = SettingRevisions(self).valuesForNewCluster
        offer = Offer(kind: isDamaged ? .damaged : kind, values: values, time: 0)
        baseline = startupProposal?.baseline ?? baseline
        (shared, valuesBeforeUpgrade, startupProposal) = (SharedSettings(), nil, nil)
        if bringsPeers { lineage.markAbsorbed(by: 0) } else if lineage.origin != 0 { lineage = .none }
    }
}

extension SettingsStore {
    private static let fileHeader = Array("bramble-settings 1\n".utf8)

    /// The file contents: a header line, the state, and a checksum of both. They include secrets.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 4096)
        writer.writeBytes(Self.fileHeader)
        writer.writeInteger(keyFingerprint)
        writer.writeLineage(lineage)
        let state = shared.encoded
        writer.writeInteger(UInt32(state.count))
        writer.writeBytes(state)
        writer.writeOptional(offer) { writer, offer in
            writer.writeInteger(offer.kind.rawValue)
            writer.writeValues(offer.values)
            writer.writeInteger(offer.time)
        }
        writer.writeOptional(valuesBeforeUpgrade) { $0.writeValues($1) }
        writer.writeValues(baseline.values)
        writer.writeInteger(baseline.protectionHash ?? 0)
        writer.writeInteger(Checksum64.of(writer.bytes))
        return writer.bytes
    }

    /// Decodes the file contents. Bytes before the checksum that a newer version has added are ignored.
    public init(decoding file: [UInt8]) throws(DecodeError) {
        guard file.count > Self.fileHeader.count + 8, file.starts(with: Self.fileHeader) else { throw .badValue }
        var checksum = ByteReader(file.suffix(8))
        guard try checksum.readInteger(UInt64.self) == Checksum64.of(file.dropLast(8)) else { throw .badValue }
        var reader = ByteReader(file.dropLast(8).dropFirst(Self.fileHeader.count))
        keyFingerprint = try reader.readInteger()
        lineage = try reader.readLineage()
        let count = try reader.readInteger(UInt32.self)
        shared = try SharedSettings(decoding: Array(try reader.readBytes(Int(count))))
        offer = try reader.readOptional { (reader) throws(DecodeError) in
            guard let kind = OfferKind(rawValue: try reader.readInteger()) else { throw .badValue }
            return Offer(kind: kind, values: try reader.readValues(), time: try reader.readInteger())
        }
        valuesBeforeUpgrade = try reader.readOptional { (reader) throws(DecodeError) in try reader.readValues() }
        let (values, hash) = (try reader.readValues(), try reader.readInteger(UInt32.self))
        baseline = FileBaseline(values, protectionHash: hash == 0 ? nil : hash)
    }
}
