internal import Synchronization

/// Which parts of the site need a name and a password, whatever the site itself says. It may change at any time.
public final class PrivatePages: Sendable {
    /// The narrowest first.
    private let areas = Mutex<[PrivateArea]>([])
    /// Whether there are any, for those who should not wait for a lock.
    private let hasAreasFlag = Atomic(false)
    let verifier = PasswordVerifier()

    /// These areas are private.
    public init(_ areas: [PrivateArea] = []) { setAreas(areas) }

    /// From now on these areas are private, and no others.
    public func setAreas(_ areas: [PrivateArea]) {
        self.areas.withLock { $0 = areas.sorted { $0.depth > $1.depth } }
        hasAreasFlag.store(!areas.isEmpty, ordering: .releasing)
    }

    /// Whether there are any.
    var hasAreas: Bool { hasAreasFlag.load(ordering: .acquiring) }

    /// The private areas, the narrowest first.
    public var all: [PrivateArea] { areas.withLock { $0 } }

    /// The hash for somebody's password, in whichever area they are let in.
    func hash(for name: String) -> PasswordHash? { areas.withLock { $0.lazy.compactMap { $0.users[name] }.first } }

    /// The narrowest area that an address or a file belongs to, by its decoded path; nil if everybody may see it.
    func area(of path: String) -> PrivateArea? {
        guard hasAreas else { return nil }
        let components = PrivateArea.components(of: path)
        return areas.withLock { $0.first { $0.covers(components) } }
    }
}
