import ClusterState
import Wire

/// Checks that no host serves a release without the protections that its publisher had, and that no card drops a
/// protection that it has had, unless a person has asked to remove it.
struct PrivatePagesFailClosed: Checker {
    private var watcher = SettingsWatcher()
    /// The protections of each release, by its file name.
    private var required: [String: Set<SettingKey>] = [:]
    private var enforced: [Card: Set<SettingKey>] = [:]
    private var removed: Set<SettingKey> = []
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for update in watcher.updates(in: world) {
            for event in update.newEvents {
                if case .published(let release, let areas) = event { required[release] = areas }
                if case .proposed(let edits) = event { removed.formUnion(edits.filter { $0.value == nil }.map(\.key)) }
            }
            let areas = update.settings.protectedAreas
            if let dropped = enforced.updateValue(areas, forKey: update.card)?.subtracting(areas).subtracting(removed)
                .min()
            {
                return violation(at: now, "\(update.card.host) has dropped the protection of \(dropped.parts[1])")
            }
        }
        for host in world.hosts where world.site(of: host).isServing {
            let (release, values) = (world.site(of: host).fileName, world.settings(of: host)?.values ?? [:])
            guard let open = required[release]?.filter({ values[$0] == nil && !removed.contains($0) }).min() else {
                continue
            }
            return violation(at: now, "\(host) serves \(open.parts[1]) of \(release) without its protection")
        }
        return nil
    }
}
