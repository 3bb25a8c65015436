internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Settings

/// The conditions of one app.
struct AppConditions {
    let app: AppStatus
    /// Whether its image is only fetched once the owner publishes something.
    let awaitsUpload: Bool
    /// Whether its data is in another home, which alone runs it.
    var isElsewhere = false
    /// Whether its folder follows it, and no node has that now. The folder has a condition of its own.
    var lacksFolder = false

    var all: [Condition] {
        guard !isElsewhere else {
            guard !app.upstreams.contains(where: { $0.state == .backup }) else { return [] }
            return [
                Condition(
                    .appDown, app.name,
                    message: "The app \(app.name) runs in the home that has its data, and that doesn't answer.")
            ]
        }
        return [awaitsImage || lacksFolder ? nil : down ?? degraded, rejectedRelease, rejectedSettings, missing]
            .compactMap { $0 }
    }

    /// A first download can take an hour. If it fails, the image has a condition of its own.
    private var awaitsImage: Bool { app.image != nil && !awaitsUpload && copies.allSatisfy { $0.release == nil } }

    /// The condition of an app that has answered on this node, and no longer does.
    static func stopped(_ app: String, on node: NodeSnapshot) -> Condition {
        node.condition(.appStopped, "The app \(app) no longer answers there.").withoutWarning
    }

    /// The upstreams on the nodes, without the backups.
    private var copies: [AppStatus.Upstream] { app.upstreams.filter { !$0.node.isEmpty } }

    private var down: Condition? {
        guard !copies.isEmpty, copies.allSatisfy({ $0.state == .down }) else { return nil }
        let problem = copies.first { $0.isNodeUnreachable == nil }?.problem ?? "its nodes can't be reached"
        let reason = awaitsUpload ? "it waits for its files. Run `bramble app publish \(app.name) …`" : problem
        let message = "No node can answer for the app \(app.name): \(reason)."
        guard let backup = app.upstreams.first(where: { $0.state == .backup }) else {
            return Condition(.appDown, app.name, message: message)
        }
        // The backup's name is a URL from the settings, so alerts don't get it.
        return Condition(.appDown, app.name, message: "\(message) Visitors get the answers of its backup.")
            .with(\.warnings, ["\(message) Until one can, visitors get the answers of \(backup.name)."])
    }

    /// Only a published program is meant to run on every node. Its copies restart during each deployment.
    private var degraded: Condition? {
        guard app.release != nil, let nodes = names(where: { $0.state == .down && $0.isNodeUnreachable == nil }) else {
            return nil
        }
        let message = "It doesn't answer on \(nodes). The others answer for it. Its log may show why."
        return Condition(.appDegraded, app.name, message: message).with(\.isExpected, true)
    }

    private var rejectedRelease: Condition? {
        guard let release = app.release, let nodes = names(where: { $0.failedRelease == release }) else { return nil }
        return Condition(
            .appRejected, app.name,
            message: "Release \(release) of the app \(app.name) doesn't answer on \(nodes), so it doesn't run there. "
                + "`journalctl -u bramble -u bramble-app@\(app.name)` on that node shows why.")
    }

    private var rejectedSettings: Condition? {
        guard let nodes = names(where: { $0.hasRejectedSettings == true }) else { return nil }
        let settings = (app.image == nil ? "" : "command, ") + "env, port or memory"
        return Condition(
            .appRejected, app.name,
            message:
                "The app \(app.name) doesn't answer with its new \(settings) on \(nodes). It runs with the "
                + "old ones there, and no more copies are restarted. `journalctl -u bramble -u bramble-app@\(app.name)` "
                + "on that node shows why. Correct the setting, or run `bramble config undo`.")
    }

    /// Nodes whose settings lack the app would serve the site in its place.
    private var missing: Condition? {
        guard let nodes = app.unconfiguredNodes?.map({ TerminalText.escape($0) }) else { return nil }
        return Condition(
            .appMissing, app.name,
            message: "The settings of \(HumanFormat.list(nodes)) have no app called \(app.name). Visitors who get to "
                + "such a node can't open the app. Update Bramble there, or look at `bramble config show` there.")
    }

    private func names(where isIncluded: (AppStatus.Upstream) -> Bool) -> String? {
        let names = copies.filter(isIncluded).map { TerminalText.escape($0.name) }
        return names.isEmpty ? nil : HumanFormat.list(names)
    }
}
