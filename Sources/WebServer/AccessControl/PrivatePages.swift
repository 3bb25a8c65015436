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
    let verifier = PasswordVerifier()

    /// Creates a set that protects `areas`.
    public init(_ areas: [PrivateArea] = []) { setAreas(areas) }

    /// Replaces all protected areas.
    public func setAreas(_ areas: [PrivateArea]) {
        self.areas.withLock { $0 = areas.sorted { $0.depth > $1.depth } }
        hasAreasFlag.store(!areas.isEmpty, ordering: .releasing)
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
