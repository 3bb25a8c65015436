internal import Alerting
internal import Balancing
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Keeps a `backup` that names a home from nodes of an older version, which would skip the whole `[[app]]`.
struct HomeUpstreamRule {
    private let olderNodes: String

    /// Creates the rule; nil unless a present member gets the cluster's settings, but has no support for homes.
    init?(_ members: [Member]) {
        let older = members.filter { $0.state.isPresent && $0.info.sharesSettings && !$0.info.canBeWorker }
        guard !older.isEmpty else { return nil }
        olderNodes = HumanFormat.list(older.map { TerminalText.escape($0.info.name) }.sorted(by: NameOrder.isBefore))
    }

    /// Returns the end of the sentence "The change can't work on …"; nil unless an app gets its first home as a backup.
    func refusal(changing old: [Configuration.App], to new: [Configuration.App]) -> String? {
        let known = Self.affected(old)
        return Self.affected(new).first { !known.contains($0) }.map {
            "\(olderNodes). An older version of Bramble runs there, which would stop serving the app \($0) if its "
                + "`backup` named a home. Update all nodes first."
        }
    }

    /// Returns the conditions: an older node may come later, or the setting may come from another home.
    func conditions(_ apps: [Configuration.App]) -> [Condition] {
        Self.affected(apps).map {
            Condition(
                .oldVersion,
                message:
                    "An older version of Bramble runs on \(olderNodes). It doesn't serve the app \($0), whose `backup` names "
                    + "a home. The other nodes do. Update it, or remove the home from `backup`.")
        }
    }

    private static func affected(_ apps: [Configuration.App]) -> [String] {
        apps.filter { $0.allBackups.contains { if case .home = $0 { true } else { false } } }.map(\.name)
    }
}
