internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// A release with paths that stay closed, what the owner is told about it, and the change that opens it.
struct ClosedRelease: Hashable {
    let id: ReleaseID
    /// Nil for the main site.
    let host: HostName?
    let paths: [String]

    private var list: String { HumanFormat.list(paths.map { TOMLNode.quoted($0) }) }
    /// A whole release is also closed if its private paths are unknown.
    private var verb: String { paths.contains("/") ? "may have been" : "were" }
    private var subject: String { "release \(id.short)\(host.map { " of \($0)" } ?? "")" }

    private var advice: String {
        "To let people in with a password, run `bramble password NAME --protect PATH`. To make the pages public, run "
            + "`bramble releases open \(id.short)\(host.siteOption)`"
    }

    /// What is closed and what to do, without the last period.
    var note: String {
        "The pages at \(list) \(verb) private, so they stay closed to everybody in \(subject). \(advice)"
    }

    /// Returns the condition while the release is live.
    func condition(at node: NodeSnapshot) -> Condition {
        guard let names = Self.olderPeers(of: node) else {
            return Condition(.pagesClosed, message: note + ".").with(
                \.severity, paths.contains("/") ? .outage : .advice)
        }
        let message =
            "The pages at \(list) \(verb) private in \(subject), but the earlier version of Bramble on \(names) shows them "
            + "to everybody. Update it. \(advice)."
        return Condition(.oldVersion, message: message).with(\.delayFactor, 1)
    }

    /// Names the present members that can't keep pages closed.
    static func olderNodes(among members: [Member]) -> [String] {
        members.filter { $0.state.isPresent && !$0.info.keepsPagesClosed }.map(\.info.name).sorted(
            by: NameOrder.isBefore)
    }

    /// Lists the members and linked homes that can't keep pages closed; nil if there are none.
    private static func olderPeers(of node: NodeSnapshot) -> String? {
        let homes = (node.records[OlderHomes.key]?.homes ?? []).compactMap {
            StoredHomes(node.settings.values).linked?.other($0)
        }
        let names = olderNodes(among: node.members) + homes.map { "a node of \($0.origin)" }
        return names.isEmpty ? nil : TerminalText.escape(HumanFormat.list(names))
    }

    /// Returns why the release can't go live, without the last period; nil if it can.
    func refusal(at node: NodeSnapshot) -> String? {
        guard let names = Self.olderPeers(of: node) else { return nil }
        return
            "nothing was changed. The pages at \(list) \(verb) private in \(subject), and the earlier version of Bramble "
            + "on \(names) would show them to everybody. Update it, or decide about these pages first. \(advice)"
    }

    /// Returns a release if it has closed paths under these settings.
    static func find(_ id: ReleaseID, of host: HostName?, in values: SettingValues) -> ClosedRelease? {
        guard host.flatMap(AppSite.app) == nil else { return nil }
        return ClosedPages(values).pathsByRelease[id.prefix].map { ClosedRelease(id: id, host: host, paths: $0) }
    }

    /// Plans the change that opens closed paths.
    /// - Parameters:
    ///   - path: Nil for all of them.
    ///   - name: The release's number or the start of its ID; nil for the live one.
    static func plan(
        opening path: String?, in name: String?, of host: HostName?, site: SiteReport?, values: SettingValues
    ) throws(SettingsRefusal) -> SettingsCommands.Plan {
        guard let site else { throw SettingsRefusal("Nothing was changed, because this node is starting.") }
        // Until the first publication, the main site is served from its folder and is on no list.
        var id = site.currentEdition(of: host)?.release ?? (host == nil ? site.folderRelease : nil)
        if let name, name != id?.short {
            do { id = try ReleaseLookup.find(name, in: site, of: host).edition.release } catch {
                throw SettingsRefusal("Nothing was changed: \(error).")
            }
        }
        guard let id else { throw SettingsRefusal("Nothing was changed, because that site has no live release.") }
        let pages = ClosedPages(values)
        let (all, parts) = (pages.pathsByRelease[id.prefix] ?? [], path?.lowercased().split(separator: "/"))
        let opened = ClosedRelease(
            id: id, host: host, paths: all.filter { parts == nil || $0.split(separator: "/") == parts })
        if let path, opened.paths.isEmpty, !all.isEmpty {
            throw SettingsRefusal(
                "Nothing was changed, because \(opened.subject) is closed at "
                    + "\(ClosedRelease(id: id, host: host, paths: all).list), and not at \(TOMLNode.quoted(path)).")
        }
        let report = SettingsChangeReport(
            differences: opened.paths.map {
                SettingDifference(
                    path: "\(TOMLNode.quoted($0)) in \(opened.subject)", before: "closed", after: "open", lost: nil)
            }, notes: all.isEmpty ? ["No pages are closed in \(opened.subject)."] : [])
        let isFollower = StoredHomes(values).linked?.isFollowing == true
        let edits = opened.paths.flatMap {
            isFollower ? pages.edits(unlisting: id.prefix, at: $0) : [pages.edit(opening: $0, in: id.prefix)]
        }
        return SettingsCommands.Plan(proposal: SettingsProposal(edits, source: .command), report: report)
    }
}
