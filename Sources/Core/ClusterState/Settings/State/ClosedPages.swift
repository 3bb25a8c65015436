internal import Wire

/// The paths that stay closed in some releases, although their protection has been removed.
///
/// They are hidden settings, written in the same commit as the removal. Each node lists the releases that it knew then
/// under a key of its own, so concurrent lists add up. One more key per path lists the releases that a person has opened.
public struct ClosedPages: Hashable, Sendable {
    /// The first eight bytes of a release's ID.
    public typealias Release = UInt64

    /// The releases of all sites that a node knows.
    public struct Inventory: Hashable, Sendable {
        /// All releases and drafts.
        public let listed: Set<Release>
        /// The current release of each site.
        public let live: Set<Release>
        /// When each listed release was first published, in seconds since 1970; 0 or missing if unknown.
        public var times: [Release: UInt64] = [:]

        /// Creates an inventory.
        public init(listed: Set<Release> = [], live: Set<Release> = []) {
            (self.listed, self.live) = (listed.union(live), live)
        }
    }

    /// Who has removed a protection.
    enum Remover {
        /// A person at this node, in the change with this nonce.
        case person(nonce: UInt64)
        /// A linked home, which serves these releases.
        case home(live: Set<Release>)
        /// The cluster that admits this node.
        case admission
        /// Another node, which may not have known this node's releases. The value is the merged state.
        case peer(SharedSettings)
    }

    /// The value of one key: a TOML string of hexadecimal numbers, the first of which is `removal`.
    private struct Entry: Hashable {
        /// The nonce of the change that removed the protection; 0 in an entry that spans several removals.
        var removal: UInt64 = 0
        /// Oldest first.
        var releases: [Release] = []

        var encoded: String { "\"\(([removal] + releases).map { String($0, radix: 16) }.joined(separator: " "))\"" }

        static func decode(_ value: String) -> Entry {
            let numbers = value.split { $0 == " " || $0 == "\"" }.compactMap { UInt64($0, radix: 16) }
            return Entry(removal: numbers.first ?? 0, releases: Array(numbers.dropFirst()))
        }
    }

    private static let openedName = "opened"
    private static let restoredName = "restored"
    /// Below this, by path and writer: the releases that a removal has left open. These keys stay in their home.
    private static let livePrefix = SettingKey.homesPrefix + ["live"]
    /// How many releases an entry keeps that its writer no longer lists. Another home may still list them.
    private static let maxUnlisted = 32

    /// The entries by lowercased path and name.
    private var entries: [String: [String: Entry]] = [:]
    private let protectedPaths: Set<String>

    /// Reads the hidden settings. Words that aren't numbers are ignored.
    public init(_ values: SettingValues) {
        protectedPaths = Self.protectedPaths(in: values)
        for (key, value) in values where key.isClosedPagesEntry {
            entries[key.parts[2], default: [:]][key.parts[3]] = .decode(value)
        }
    }

    /// The sorted closed paths of each release that has any. A path that is protected again belongs to its users.
    public var pathsByRelease: [Release: [String]] {
        var paths: [Release: [String]] = [:]
        for path in entries.keys.sorted() where !protectedPaths.contains(Self.normalized(path)) {
            for release in marked(at: path).subtracting(opened(at: path).releases) {
                paths[release, default: []].append(path)
            }
        }
        return paths
    }

    /// Returns the edit that opens one of a release's closed paths.
    public func edit(opening path: String, in release: Release) -> SettingEdit {
        var entry = opened(at: path)
        entry.releases.append(release)
        return Self.edit(path, Self.openedName, entry)
    }

    /// Returns the edits that take a release off a path's lists, for a home that may not change the opened releases.
    public func edits(unlisting release: Release, at path: String) -> [SettingEdit] {
        (entries[path] ?? [:]).filter { $0.value.releases.contains(release) }.sorted { $0.key < $1.key }.map {
            Self.edit(path, $0, Entry(removal: $1.removal, releases: $1.releases.filter { $0 != release }))
        }
    }

    /// Returns the edits that keep a backup's releases closed. They open nothing.
    /// - Parameters:
    ///   - saved: The backup's closed pages.
    ///   - releases: The backup's releases.
    ///   - listed: The cluster's releases.
    public func edits(restoring saved: ClosedPages, releases: Set<Release>, into listed: Set<Release>) -> [SettingEdit]
    {
        Set(entries.keys).union(saved.entries.keys).sorted().flatMap { path -> [SettingEdit] in
            guard entries[path] != nil else {
                return (saved.entries[path] ?? [:]).sorted { $0.key < $1.key }.map { Self.edit(path, $0.key, $0.value) }
            }
            var closed = saved.marked(at: path).subtracting(saved.opened(at: path).releases).intersection(releases)
            // The path has been private since the backup, perhaps in releases that the cluster has dropped.
            if saved.entries[path] == nil || saved.opened(at: path).removal != opened(at: path).removal {
                closed.formUnion(releases.subtracting(listed))
            }
            return edits(closing: closed, at: path, by: Self.restoredName, listed: listed.union(releases))
        }
    }

    /// Returns the edits that close whole releases, because it is no longer known which of their pages were private.
    public func edits(closingUnknown releases: Set<Release>, by writer: String = "unknown") -> [SettingEdit] {
        edits(closing: releases, at: "/", by: writer, listed: releases)
    }

    /// Returns the edits that keep a node's releases closed at the paths that are protected `before`, but not `after`.
    static func edits(
        from before: SettingValues, to after: SettingValues, by remover: Remover, inventory: Inventory, writer: String
    ) -> [SettingEdit] {
        let removed = protectedPaths(in: before).subtracting(protectedPaths(in: after))
        guard !removed.isEmpty, !inventory.listed.isEmpty else { return [] }
        let new = ClosedPages(after)
        return removed.sorted().flatMap { path -> [SettingEdit] in
            var (open, edits) = (inventory.live, [SettingEdit]())
            switch remover {
            case .person(let nonce):
                edits = [edit(path, openedName, Entry(removal: nonce, releases: open.sorted()))]
                // Another home's concurrent list may replace that one.
                if before.keys.contains(where: \.isHomeEntry) { edits.append(edit(path, live: open, by: writer)) }
            case .home(let live):
                open.formIntersection(live)
                edits = [edit(path, live: open, by: writer)]
            case .admission: break
            case .peer(let shared):
                // Older versions don't record what was live.
                let legacy = legacyRemovals(in: shared).keys.filter { before[$0] != nil }
                if !legacy.contains(where: { normalized($0.parts[1]) == path }) { open = leftOpen(at: path, in: after) }
            }
            let listed = inventory.listed
            return edits + new.edits(closing: listed.subtracting(open), at: path, by: writer, listed: listed)
        }
    }

    /// Returns the releases that the removers of a protection have left open.
    private static func leftOpen(at path: String, in values: SettingValues) -> Set<Release> {
        let lists = values.filter { $0.key == key(path, openedName) || $0.key.parts.starts(with: livePrefix + [path]) }
        return Set(lists.values.flatMap { Entry.decode($0).releases })
    }

    private static func legacyRemovals(in shared: SharedSettings) -> [SettingKey: SharedSettings.Register] {
        shared.registers.filter { $0.key.isProtectedArea && $0.value.value == nil && shared.order(of: $0.key) == nil }
    }

    /// Returns the edits for the protections that an older version has removed, once for each removal.
    static func edits(forLegacyRemovalsIn shared: SharedSettings, inventory: Inventory, writer: String) -> [SettingEdit]
    {
        let removals = legacyRemovals(in: shared)
        guard !removals.isEmpty else { return [] }
        let pages = ClosedPages(shared.values)
        return removals.sorted { $0.key < $1.key }.compactMap { key, register in
            let (path, stamp) = (normalized(key.parts[1]), register.stamp)
            guard pages.entries[path]?.values.contains(where: { $0.removal == stamp.nonce }) != true else { return nil }
            let closed = inventory.listed.subtracting(inventory.live).filter {
                stamp.time == 0 || inventory.times[$0] ?? 0 <= stamp.time
            }
            return edit(path, "\(writer) \(stamp.nonce)", Entry(removal: stamp.nonce, releases: closed.sorted()))
        }
    }

    /// Returns the edits that add releases to a writer's entry, unless another entry has them.
    func edits(closing releases: Set<Release>, at path: String, by writer: String, listed: Set<Release>)
        -> [SettingEdit]
    {
        let added = releases.subtracting(marked(at: path))
        guard !added.isEmpty else { return [] }
        let own = entries[path]?[writer]?.releases ?? []
        let unlisted = Array(own.filter { !listed.contains($0) }.suffix(Self.maxUnlisted))
        return [Self.edit(path, writer, Entry(releases: unlisted + own.filter(listed.contains) + added.sorted()))]
    }

    private func opened(at path: String) -> Entry { entries[path]?[Self.openedName] ?? Entry() }

    private func marked(at path: String) -> Set<Release> {
        Set((entries[path] ?? [:]).filter { $0.key != Self.openedName }.flatMap(\.value.releases))
    }

    private static func protectedPaths(in values: SettingValues) -> Set<String> {
        Set(values.keys.filter { $0.isProtection && $0.parts.count >= 2 }.map { normalized($0.parts[1]) })
    }

    /// Lowercases a path, and removes the stray blanks that earlier versions stored.
    private static func normalized(_ path: String) -> String {
        "/" + path.lowercased().split(separator: "/").map(\.trimmed).filter { !$0.isEmpty }.joined(separator: "/")
    }

    private static func key(_ path: String, _ name: String) -> SettingKey {
        SettingKey(SettingKey.closedPagesPrefix + [path, name])
    }

    private static func edit(_ path: String, live: Set<Release>, by writer: String) -> SettingEdit {
        SettingEdit(SettingKey(livePrefix + [path, writer]), to: Entry(releases: live.sorted()).encoded)
    }

    private static func edit(_ path: String, _ name: String, _ entry: Entry) -> SettingEdit {
        SettingEdit(key(path, name), to: entry.encoded)
    }
}
