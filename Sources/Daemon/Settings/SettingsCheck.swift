internal import ClusterState
internal import LinuxPlatform
internal import Settings

/// Finds out whether a change can work on this node, before any node applies it.
struct SettingsCheck {
    let file: Configuration.LoadResult
    let store: SettingsStore
    let running: Configuration
    /// Whether browsers may hold sessions, which a program on the dashboard's port would get.
    var keepsDashboardPorts = false

    /// Returns the configuration that the edits would lead to.
    func resolved(with edits: [SettingEdit]) -> ResolvedConfiguration {
        let edited = Set(edits.map(\.key))
        let values =
            store.orderedValues.filter { !edited.contains($0.key) }
            + edits.compactMap { edit in
                edit.value.map { (key: edit.key, value: $0) }
            }
        return ResolvedConfiguration(file: file, values: values)
    }

    /// Returns why the edits can't work here; nil if nothing is known against them.
    func problem(with edits: [SettingEdit]) -> String? {
        let (next, edited) = (resolved(with: edits), Set(edits.map(\.key)))
        if !next.skipped.isEmpty {
            // What is skipped already must not block unrelated changes.
            let known = ResolvedConfiguration(file: file, values: store.orderedValues).skipped.map(\.key)
            if let new = next.skipped.first(where: { edited.contains($0.key) || !known.contains($0.key) }) {
                return new.reason
            }
        }
        let new = running.withReloadableSettings(of: next.configuration)
        if let problem = ListenerCheck.problem(changing: running, to: new) { return problem }
        return keepsDashboardPorts ? ListenerCheck.dashboardConflict(changing: running, to: new) : nil
    }

    /// Returns why the daemon couldn't start again with the node's own settings in a new file; nil if it could.
    static func restartProblem(changing old: Configuration, to new: Configuration) -> String? {
        do throws(SystemError) {
            if new.cluster.port != old.cluster.port { _ = try GossipSocket(port: new.cluster.port) }
            if new.node.controlSocket != old.node.controlSocket { _ = try ControlServer(path: new.node.controlSocket) }
            if new.node.dataDirectory != old.node.dataDirectory { try Directory.create(new.node.dataDirectory) }
        } catch {
            return "\(error)"
        }
        var listening = old
        listening.http.addresses = new.http.addresses
        return ListenerCheck.problem(changing: old, to: listening)
    }
}
