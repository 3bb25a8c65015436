internal import ClusterState
public import Releases
internal import Wire

/// The branches of a source that become drafts, the one with the latest commit first. All nodes have it.
///
/// A site has few drafts, so only the first branches are built. Each commit gets one turn: a preview that a person has
/// removed, or that a newer draft has displaced, doesn't come back before the next commit.
public struct PreviewQueue: Hashable, Sendable {
    /// One branch.
    public struct Entry: Hashable, Sendable {
        /// How far the build of its commit is.
        public enum Phase: UInt8, Sendable {
            /// It waits for its turn, or for a free draft.
            case waiting
            /// A worker has begun it.
            case building
            /// It has failed, and isn't retried.
            case failed
            /// It has succeeded.
            case built
        }

        /// The branch and its commit.
        public let head: SourceHead
        /// How far the build is.
        public var phase = Phase.waiting
        /// How many builds have begun.
        var attempts: UInt8 = 0
        /// The release of the branch's last build that succeeded.
        public var release: ReleaseID?
    }

    /// The max number of entries.
    static let maxEntries = 5
    /// The max number of branches that are watched, in the order of their names.
    static let maxBranches = 500

    /// The branches that have changed last.
    public private(set) var entries: [Entry] = []
    /// The home that has the drafts. They don't cross to other homes.
    public private(set) var home: UInt64 = 0
    /// The checksums of the heads that have had their turn.
    private var seen: [UInt32] = []

    /// Decodes a queue. A missing or malformed one is empty. Trailing bytes are ignored.
    public init(_ bytes: [UInt8]? = nil) {
        var reader = ByteReader(bytes ?? [])
        do { try read(from: &reader) } catch { if bytes != nil { self = PreviewQueue() } }
    }

    /// Whether a branch's name matches a pattern, in which `*` stands for any text.
    static func matches(_ branch: String, _ pattern: String) -> Bool {
        let pieces = pattern.utf8.split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
        guard pieces.count > 1, let last = pieces.last else { return branch == pattern }
        guard branch.utf8.starts(with: pieces[0]) else { return false }
        var rest = Array(branch.utf8).dropFirst(pieces[0].count)
        for piece in pieces.dropFirst().dropLast() where !piece.isEmpty {
            guard let start = rest.indices.first(where: { rest[$0...].starts(with: piece) }) else { return false }
            rest = rest[(start + piece.count)...]
        }
        return rest.suffix(last.count).elementsEqual(last)
    }

    /// Puts the heads that have changed first, and drops the branches that are gone.
    mutating func update(_ heads: [SourceHead], recipe: UInt64, home: UInt64) {
        let heads = heads.filter { $0.branch.utf8.count <= 255 }.sorted { $0.branch < $1.branch }
            .prefix(Self.maxBranches)
        if home != self.home || heads.isEmpty { self = PreviewQueue() }
        guard !heads.isEmpty else { return }
        let checksums = heads.map { UInt32(truncatingIfNeeded: Checksum64.of("\($0.branch) \($0.id) \(recipe)".utf8)) }
        let (old, known) = (entries, Set(seen))
        let changed = zip(heads, checksums).filter { !known.contains($0.1) }.map(\.0)
        let new = changed.map { head in Entry(head: head, release: old.first { $0.head.branch == head.branch }?.release)
        }
        let kept = old.filter { heads.contains($0.head) && !changed.contains($0.head) }
        (entries, seen, self.home) = (Array((new + kept).prefix(Self.maxEntries)), checksums, home)
    }

    /// Starts the next build that has a free draft; nil if there is none.
    mutating func start(capacity: Int) -> SourceBuild? {
        for index in entries.indices where entries[index].phase == .building {
            entries[index].phase = entries[index].attempts < SourceScheduler.maxAttempts ? .waiting : .failed
        }
        let eligible = entries.indices.filter { entries[$0].phase != .failed }.prefix(capacity)
        guard let index = eligible.first(where: { entries[$0].phase == .waiting }) else { return nil }
        entries[index].phase = .building
        entries[index].attempts = min(entries[index].attempts, SourceScheduler.maxAttempts) + 1
        let draft = entries[index].release
        let isShared = entries.count { $0.release == draft } > 1
        return SourceBuild(head: entries[index].head, isPreview: true, replacedDraft: isShared ? nil : draft)
    }

    /// Records the end of a build.
    mutating func finish(_ head: SourceHead, _ outcome: SourceBuild.Outcome) {
        guard let index = entries.firstIndex(where: { $0.head == head }) else { return }
        switch outcome {
        case .published(_, let release): (entries[index].phase, entries[index].release) = (.built, release)
        case .failed(let failure) where failure.kind == .transient:
            (entries[index].phase, entries[index].attempts) = (.waiting, max(entries[index].attempts, 1) - 1)
        case .failed, .rolledBack, .outdated: entries[index].phase = .failed
        }
    }

    /// Returns the previews that no branch needs any more.
    public func unusedDrafts(of target: SourceTarget) -> [ReleaseID] {
        target.previews.filter { draft in !entries.contains { $0.release == draft } }
    }

    private mutating func read(from reader: inout ByteReader) throws(DecodeError) {
        home = try reader.readInteger()
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            entries.append(
                Entry(
                    head: SourceHead(branch: try reader.readString(), id: try reader.readCommitID()),
                    phase: Entry.Phase(rawValue: try reader.readInteger()) ?? .failed,
                    attempts: try reader.readInteger(),
                    release: try reader.readOptional { (reader) throws(DecodeError) in try reader.readRelease() }))
        }
        for _ in 0..<(try reader.readInteger(UInt16.self)) { seen.append(try reader.readInteger()) }
    }

    /// The stored form.
    public var bytes: [UInt8] {
        var writer = ByteWriter(capacity: 512)
        writer.writeInteger(home)
        writer.writeInteger(UInt8(clamping: entries.count))
        for entry in entries {
            writer.writeString(entry.head.branch)
            writer.writeString(entry.head.id)
            writer.writeBytes([entry.phase.rawValue, entry.attempts])
            writer.writeOptional(entry.release) { $0.writeBytes($1.bytes) }
        }
        writer.writeInteger(UInt16(clamping: seen.count))
        for checksum in seen { writer.writeInteger(checksum) }
        return writer.bytes
    }
}
