internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Homes
internal import NodeCore
internal import Settings
internal import Wire

/// Builds the status of the homes from the settings and the shared records, so it is the same on every node.
struct HomeStatusBuilder {
    let stored: StoredHomes
    let view: NodeView
    /// See `LinkContext.linkChanges`.
    var linkChanges: [String: Instant] = [:]
    let now: Instant
    /// Seconds since 1970; 0 if the clock isn't set.
    private let time = SettingsProposal.now

    /// A home that is unreachable for this many seconds gets a warning.
    private static let warningDelay: UInt64 = 60
    /// For how many seconds a code that was used twice gets a warning.
    private static let reusedCodeWarningPeriod: UInt64 = 7 * 86400

    var report: HomesReport { HomesReport(homes: homes, invited: stored.openInvitations.map(\.name).sorted()) }

    var conditions: [Condition] {
        guard let linked = stored.linked, !linked.own.isRemoved else { return [] }
        var found = homes.filter { !$0.reachable && $0.through == nil }.map { home in
            let rest =
                "\(home.problem.map { $0 + " " } ?? "")This home serves on, and they catch up when the link is back."
            let isExplained = linked.other(named: home.name).flatMap(addressProblem) != nil
            let check = isExplained ? "" : "Check its power and its Internet connection. "
            var gone = Condition(
                .homeGone, home.id, name: home.name, message: "\(check)Changes don't get there. \(rest)")
            gone.warnings = ["The link to \"\(home.name)\" is down, so changes don't get there. \(rest)"]
            gone.isExpected = home.sinceSeconds ?? 0 < Self.warningDelay
            return gone
        }
        for home in homes where home.reachable {
            guard let problem = linked.other(named: home.name).flatMap(addressProblem) else { continue }
            let message = "It is up, but may not come back after an interruption. \(problem)"
            found.append(Condition(.homeAddress, home.id, name: home.name, message: message))
        }
        found += linked.list.duplicates.map { name, home in
            Condition(
                .homeDuplicate, "\(home.id)", name: name,
                message:
                    "\"\(name)\" and \"\(home.name)\" were invited with the same name. Both are linked. Rename one with "
                    + "`bramble home rename`, or remove the one that you don't know with `bramble home remove`.")
        }
        found += linked.list.reusedCodes.filter { isRecent($0.removed) }.map { kept, removed in
            Condition(
                .homeDuplicate, "\(removed.id)", name: kept.name,
                message:
                    "Two homes used the code for \"\(kept.name)\" while the inviting nodes couldn't reach each other. One stays "
                    + "linked. The other was removed, but may have got secrets. Run `bramble home list --json` in the home "
                    + "that you invited. Unless its own ID is \(kept.id), run `bramble home remove \(kept.name)` here.")
        }
        if !linked.others.isEmpty, let problems = view.node?.records[SyncProblems.key] {
            found += problems.messages.map {
                Condition(.homeSync, message: $0).with(\.severity, problems.isAdvice ? .advice : .risk)
            }
        }
        return found
    }

    private func addressProblem(of home: Home) -> String? {
        guard let own = stored.linked?.own, let records = view.node?.records else { return nil }
        return SharedNames(records.names(for: VisitorNames.tunneledKey))
            .problem(between: own, and: home, dnsNames: view.configuration.ingress.homeNames)
    }

    /// Whether a removed home has joined lately. Without clocks, that is until it has confirmed its removal.
    private func isRecent(_ home: Home) -> Bool {
        guard let joined = home.admission?.time, joined != 0, time != 0 else { return home.membership == .removed }
        return time - min(joined, time) < Self.reusedCodeWarningPeriod
    }

    var homes: [HomeStatus] {
        guard let linked = stored.linked, let node = view.node else { return [] }
        return (linked.own.isRemoved ? [linked.own] : linked.list.active).map { home in
            let (isSelf, link) = (home.id == linked.own.id, node.records[.link(to: home.id)])
            var status = HomeStatus(
                name: home.name, id: "\(home.id)", isSelf: isSelf, reachable: isSelf || link?.isReachable == true,
                followsOnly: home.followsOnly, addresses: home.addresses.map(\.description))
            let release = home.isRemoved ? nil : node.records[.release(of: home.id)]
            status.release = release?.label.isEmpty == false ? release?.label : nil
            if !status.reachable, let relay = release?.relay { status.through = linked.other(relay)?.name }
            if isSelf {
                status.removed = home.isRemoved ? true : nil
                status.worker = stored.linkID == nil ? nil : node.workerStatus.worker.flatMap { node.memberNames[$0] }
            } else if let link {
                status.since = link.since == 0 ? nil : link.since
                let observed = linkChanges["\(home.id)"]?.elapsedSeconds(to: now)
                status.sinceSeconds = time == 0 || link.since == 0 ? observed : time - min(link.since, time)
                status.problem = link.problem.isEmpty ? nil : link.problem
                if !link.isReachable, let problem = addressProblem(of: home) { status.problem = problem }
            }
            return status
        }
    }
}
