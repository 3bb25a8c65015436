internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings

/// Offers the owner the changes that have lost against one whose author didn't know of them.
///
/// Each subject identifies the loser, so that dismissing one conflict doesn't hide the next.
struct ConflictConditions {
    let node: NodeSnapshot

    private static let cause = "while the nodes or homes were apart"

    var all: [Condition] { (releases + removals + settings + passwords).map(\.withoutWarning) }

    private var releases: [Condition] {
        node.site.lostReleases.filter { !isRebuilt($0) }.map { lost in
            let (id, time) = (lost.edition.release.short, lost.stamp?.time.milliseconds ?? 0)
            return Condition(
                .releaseConflict, "\(id)-\(time)", name: lost.site.map(AppSite.displayName) ?? "The site",
                message: "Two releases were published \(Self.cause). The later one is live. The other one, \(id), is "
                    + "still in the list. If you want that one, run `\(lost.site.rollbackCommand) \(id)`."
            ).with(\.fix.command, "sudo " + lost.site.listReleasesCommand)
        }
    }

    /// Of two builds from a source, the source restores the right one itself.
    private func isRebuilt(_ lost: PublishedRelease) -> Bool {
        ([lost] + node.site.releases(of: lost.site).prefix(1)).allSatisfy { SourceOrigin($0.origin) != nil }
    }

    private var removals: [Condition] {
        node.site.hosts.filter(\.hasSurvivedRemoval).compactMap { list in
            guard let host = list.site, let id = list.current?.edition.release.short else { return nil }
            let command = AppSite.app(of: host).map { "app remove \($0)" } ?? "sites remove \(host)"
            return Condition(
                .releaseConflict, "\(id)-removed", name: AppSite.displayName(host),
                message: "It was removed in one place and published in another, \(Self.cause). The published release "
                    + "is live. If you don't want it, run `bramble \(command)`."
            ).with(\.fix.command, "sudo " + list.site.listReleasesCommand)
        }
    }

    private var settings: [Condition] {
        LostSettings.undecided(in: node.settings.shared).map { change in
            let id = SettingsHistory(node.settings.shared).id(of: change.stamp)
            let (keys, more) = (change.differences.prefix(3).map { "\($0.key)" }, change.differences.count - 3)
            let list = TerminalText.escape(HumanFormat.list(keys + (more > 0 ? ["\(more) more"] : [])))
            return Condition(
                .changeConflict, String(change.stamp.nonce, radix: 16), name: "A setting",
                message: "Two changes of \(list) were made \(Self.cause). The later one is in force, and the history "
                    + "has the other one. If you want that one, run `bramble config undo \(id)`.")
        }
    }

    private var passwords: [Condition] {
        DashboardRole.allCases.compactMap { role in
            let name = role == .admin ? "admin" : "read-only"
            return node.records.lostPassword(role).map {
                Condition(
                    .changeConflict, "\(role.rawValue)-\($0.time.milliseconds)",
                    name: "The dashboard's \(name) password", page: .passwords,
                    message: "It was set twice while the nodes were apart. Only the later password works. If you "
                        + "want the other one, set it again with `sudo bramble password --\(name)`."
                ).with(\.fix.command, "sudo bramble password --\(name)")
            }
        }
    }
}
