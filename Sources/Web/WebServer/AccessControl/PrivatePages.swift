public import Releases
internal import ReverseProxy
internal import Synchronization
internal import Wire

/// The password-protected areas from the node's settings, independent of the site's own rules. They can change at any
/// time.
public final class PrivatePages: Sendable {
    /// Sorted with the most specific area first.
    private let areas = Mutex<[PrivateArea]>([])
    /// Mirrors `!areas.isEmpty`, so that requests can skip the lock.
    private let hasAreasFlag = Atomic(false)
    /// The areas without users that apply to single releases, by the prefix of the release's ID.
    private let closedAreas = Mutex<[UInt64: [PrivateArea]]>([:])
    /// Mirrors `!closedAreas.isEmpty`.
    private let hasClosedAreas = Atomic(false)
    let verifier = PasswordVerifier()

    /// Creates a set that protects `areas`.
    public init(_ areas: [PrivateArea] = []) { setAreas(areas) }

    /// Replaces all protected areas, and the paths that are closed in single releases.
    public func setAreas(_ areas: [PrivateArea], closedPaths: [UInt64: [String]] = [:]) {
        let closed = closedPaths.mapValues { $0.map { PrivateArea(path: $0, users: [:]) } }
        // A path may move between the two kinds, so both the old and the new closed areas apply meanwhile.
        setClosedAreas(closedAreas.withLock { $0.merging(closed, uniquingKeysWith: +) })
        defer { setClosedAreas(closed) }
        self.areas.withLock { $0 = areas.sorted { $0.depth > $1.depth } }
        hasAreasFlag.store(!areas.isEmpty, ordering: .releasing)
    }

    private func setClosedAreas(_ areas: [UInt64: [PrivateArea]]) {
        closedAreas.withLock { $0 = areas }
        hasClosedAreas.store(!areas.isEmpty, ordering: .releasing)
    }

    /// The areas that are closed in a release.
    public func closedAreas(in release: ReleaseID) -> [PrivateArea] {
        hasClosedAreas.load(ordering: .acquiring) ? closedAreas.withLock { $0[release.prefix] ?? [] } : []
    }

    /// Whether nobody may get a decoded URL or file path from a release. A protected area decides instead, if it is at
    /// least as specific.
    func isClosed(_ path: String, in release: ReleaseID) -> Bool {
        closedAreas(in: release).contains { $0.covers(path: path) && $0.depth > area(of: path)?.depth ?? -1 }
    }

    /// Whether any area is protected. Takes no lock.
    var hasAreas: Bool { hasAreasFlag.load(ordering: .acquiring) }

    /// The protected areas, most specific first.
    public var all: [PrivateArea] { areas.withLock { $0 } }

    /// The password hash of the user `name`, from any area that lists that user.
    func passwordHash(forUser name: String) -> PasswordHash? {
        areas.withLock { $0.lazy.compactMap { $0.users[name] }.first }
    }

    /// Whether any path that leads to the app is private.
    func protectsPart(of route: AppRoute) -> Bool {
        guard hasAreas else { return false }
        guard route.hosts.isEmpty else { return true }
        var prefixes: [[String]] = route.routes.map { PrivateArea.components(of: $0.path) }
        if let path = route.path { prefixes.append(PrivateArea.components(of: path)) }
        return all.contains { area in prefixes.contains { area.overlaps($0) } }
    }

    /// The most specific area that covers a decoded URL or file path; nil if the path is public.
    func area(of path: String) -> PrivateArea? {
        guard hasAreas else { return nil }
        let components = PrivateArea.components(of: path)
        return areas.withLock { $0.first { $0.covers(components) } }
    }
}
