internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import VRRP
internal import WebServer
internal import Wire

/// Builds the status report from `DaemonState`.
enum StatusBuilder {
    /// Returns the report at `now`, or a placeholder if the node hasn't published its state yet.
    static func report(_ snapshot: DaemonState.Snapshot, at now: Instant) -> StatusReport {
        let configuration = snapshot.configuration
        guard let node = snapshot.node else { return notRunningReport(["the node has just started"], configuration) }
        let names = node.memberNames
        let conditions = ConditionCollector(snapshot, node, at: now).list
        var site = siteStatus(snapshot, at: now)
        let differences =
            conditions.own.filter { $0.code.definition.traits.contains(.replication) }.flatMap(\.warnings)
            + [node.siteAccess.isBlocked ? node.siteAccess.unavailableReason : nil].compactMap { $0 }
        site.replicationProblems = differences.isEmpty ? nil : differences
        var report = StatusReport(
            CoreStatus(
                node: NodeStatus(
                    id: "\(node.session.node)", short: node.session.node.short, name: configuration.node.name,
                    version: Version.full, uptimeSeconds: node.startedAt.elapsedSeconds(to: now),
                    signal: node.signal.statusName, isDraining: node.isDraining),
                cluster: ClusterStatus(
                    keyFingerprint: node.keyFingerprint,
                    members: node.members.map {
                        memberStatus($0, of: node, hasMovableRole: snapshot.hasMovableRole, at: now)
                    } + missingMembers(node, at: now)),
                floating: node.floatingAddresses.map { floatingStatus($0, configuration, names, at: now) },
                site: site, health: healthStatus(node),
                drops: drops(snapshot, node),
                http: httpStatus(snapshot), lights: lightStatus(snapshot),
                realTime: snapshot.isRealTime,
                lifelines: lifelineStatus(snapshot.lifelines, of: node, names),
                warnings: conditions.warnings))
        report.conditions = conditions.shown
        report.lease = LeaseReporting.report(node, names, at: now)
        report.services = SharingReporting.services(snapshot, node)
        report.sharing = SharingReporting.status(snapshot, node, names)
        report.pairing = node.pairing.map { PairingReport($0, at: now) }
        report.cluster.keys = KeyStatus.report(node, file: snapshot.configuredKeys)
        for job in snapshot.jobs { job.addStatus(snapshot.view, at: now, to: &report) }
        report.dashboard = DashboardStatus(snapshot)
        report.problems = node.problems.map { ClusterProblemStatus($0, names, at: now) }
        return report
    }

    /// Merges the counts of dropped datagrams from the node, standard-mode VRRP and the kernel.
    private static func drops(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot) -> DroppedDatagramStatus {
        var counts: [String: UInt64] = [:]
        for drop in node.drops { counts[drop.reason.name] = drop.count }
        for (reason, count) in snapshot.advertisementDrops where counts[reason] == nil { counts[reason] = count }
        if snapshot.droppedDatagrams.kernelDrops > 0, counts["unread"] == nil {
            counts["unread"] = snapshot.droppedDatagrams.kernelDrops
        }
        return DroppedDatagramStatus(counts)
    }

    /// Returns the report of a daemon whose node isn't running.
    static func notRunningReport(_ problems: [String], _ configuration: Configuration) -> StatusReport {
        var report = StatusReport(
            CoreStatus(
                node: NodeStatus(
                    id: "", short: "", name: configuration.node.name, version: Version.full, uptimeSeconds: 0,
                    signal: Signal.cannotServe.statusName, isDraining: false),
                cluster: ClusterStatus(members: []), floating: [], site: SiteStatus(files: 0, bytes: 0),
                health: HealthStatus(serving: false, reasons: problems), drops: DroppedDatagramStatus([:]),
                http: WebServerStatus(port: configuration.http.port, requests: 0, openConnections: 0),
                lights: LightStatus(output: configuration.lights.output.rawValue), realTime: false, warnings: []))
        let message = notServing(because: problems.joined(separator: "; "))
        report.conditions = [Condition(.notServing, name: configuration.node.name, message: message)]
        return report
    }

    /// The known nodes that haven't answered since this one started. They get a few seconds for that.
    private static func missingMembers(_ node: NodeSnapshot, at now: Instant) -> [MemberStatus] {
        let uptime = node.startedAt.elapsedSeconds(to: now)
        return (uptime < 3 ? [] : node.unseenPeers).map {
            MemberStatus(
                id: "\($0.id)", name: $0.name, address: "\($0.lastAddress)", state: .dead, sinceSeconds: uptime,
                isServing: false, isDraining: node.records[.drain(of: $0.id)]?.isDrained == true, release: nil,
                isSelf: false)
        }
    }

    private static func memberStatus(_ member: Member, of node: NodeSnapshot, hasMovableRole: Bool, at now: Instant)
        -> MemberStatus
    {
        let release = String(member.info.release, radix: 16)
        var status = MemberStatus(
            id: "\(member.id)", name: member.info.name, address: member.address.map { "\($0)" } ?? "",
            state: .init(member.state), sinceSeconds: member.since.elapsedSeconds(to: now),
            isServing: member.info.isServing,
            isDraining: member.state.isPresent ? member.info.isDraining : node.drainedAbsentMembers.contains(member.id),
            release: member.info.release == 0
                ? nil : String((String(repeating: "0", count: 16 - release.count) + release).prefix(12)),
            isSelf: member.id == node.session.node)
        status.replicatesSite = member.info.replicatesSite
        let isBusy = status.isSelf ? hasMovableRole : node.sharing?.busyNodes.contains(member.id) == true
        if member.info.isDraining, member.state.isPresent, isBusy {
            status.isFinishingRequests = true
        }
        // The site replication state is more recent than the members' gossip.
        if let served = node.site.nodes.first(where: { $0.node == member.id })?.served {
            (status.releaseNumber, status.release) = (served.number, String(served.release.description.prefix(12)))
        }
        return status
    }

    private static func state(_ state: RouterState) -> FloatingStatus.State {
        switch state {
        case .initialize: .initialize
        case .backup: .backup
        case .active: .active
        }
    }

    private static func floatingStatus(
        _ floating: NodeSnapshot.AddressStatus, _ configuration: Configuration, _ names: [NodeID: String],
        at now: Instant
    ) -> FloatingStatus {
        FloatingStatus(
            address: "\(floating.address.ip)", routerID: floating.address.virtualRouterID, state: state(floating.state),
            holderID: floating.holder.map { "\($0)" }, holderName: floating.holder.flatMap { names[$0] },
            holderAddress: floating.externalHolder.map { "\($0)" },
            priority: floating.priority, intervalMilliseconds: UInt32(configuration.floating.interval) * 10,
            transitions: floating.history.map {
                FloatingStatus.Transition(
                    from: state($0.from), to: state($0.to), reason: $0.reason.description,
                    agoSeconds: $0.at.elapsedSeconds(to: now))
            })
    }

    private static func lifelineStatus(
        _ stats: LifelineStats, of node: NodeSnapshot, _ names: [NodeID: String]
    ) -> LifelineStatus {
        let inbound = stats.inboundCounts.map { ip, count in
            let member = node.members.first { $0.state.isPresent && $0.address?.ip == ip }
            return LifelineStatus.Peer(
                id: member.map { "\($0.id)" }, name: member?.info.name, address: "\(ip)", state: "held", count: count)
        }
        let outbound = stats.outbound.map { connection in
            LifelineStatus.Peer(
                id: "\(connection.node)", name: names[connection.node], address: "\(connection.address.ip)",
                state: connection.state.rawValue, count: connection.state == .connected ? 1 : 0)
        }
        return LifelineStatus(
            isListening: stats.isListening, inbound: inbound.sorted { $0.address < $1.address },
            outbound: outbound,
            rejectedCount: stats.rejectedCount)
    }

    private static func healthStatus(_ node: NodeSnapshot) -> HealthStatus {
        let drained =
            node.isDrainedByOperator
            ? ["out of service until you run `bramble resume`"]
            : node.isDraining ? ["out of service for an update"] : []
        let reasons = node.health.reasons.map(\.text) + [node.siteAccess.unavailableReason].compactMap { $0 } + drained
        return HealthStatus(serving: reasons.isEmpty, reasons: reasons)
    }

    static func notServing(because reason: String) -> String { "It is not serving: \(reason.escapedWithPeriod)" }

    private static func siteStatus(_ snapshot: DaemonState.Snapshot, at now: Instant) -> SiteStatus {
        var status = SiteStatus(
            release: snapshot.site?.release, files: snapshot.site?.fileCount ?? 0, bytes: snapshot.site?.byteCount ?? 0,
            activatedSecondsAgo: snapshot.site?.activatedAt.elapsedSeconds(to: now),
            problem: snapshot.siteProblem ?? snapshot.siteWarning)
        let served = snapshot.node?.site.served
        if served?.release.description == status.release { status.number = served?.number }
        if let node = snapshot.node {
            status.releases = node.releaseStatuses()
            status.hosts = hostStatuses(node, advice: SiteNameAdvice(snapshot, node))
            if node.hasLostRecords { status.loss = node.lossRefusal }
        }
        if let skipped = snapshot.site?.skippedFiles, skipped.count > 0 {
            status.skippedFiles = SkippedFilesStatus(skipped)
        }
        return status
    }

    /// The status of each virtual host that has its own site; nil if there are none.
    private static func hostStatuses(_ node: NodeSnapshot, advice: SiteNameAdvice) -> [HostSiteStatus]? {
        let hosts = node.site.hosts.compactMap(\.site).filter { AppSite.app(of: $0) == nil }
        guard !hosts.isEmpty else { return nil }
        return hosts.map {
            HostSiteStatus(
                name: $0.description, releases: node.releaseStatuses(of: $0), advice: advice.messages(for: $0))
        }
    }

    private static func httpStatus(_ snapshot: DaemonState.Snapshot) -> WebServerStatus {
        let traffic = snapshot.readTraffic?() ?? HTTPServer.TrafficStatistics()
        return WebServerStatus(
            port: snapshot.httpPort, requests: traffic.requests, openConnections: traffic.openConnections,
            requestsInFlight: traffic.requestsInFlight)
    }

    private static func lightStatus(_ snapshot: DaemonState.Snapshot) -> LightStatus {
        let (quietState, hours) = snapshot.quietHours
        var status = LightStatus(output: snapshot.lightOutputNames, problem: snapshot.lightsProblem)
        guard let hours else { return status }
        status.quiet = QuietHoursFormat.format(hours)
        status.clock = WallClock.formattedTime()
        if quietState == .dark { status.quietUntil = QuietHoursFormat.formatTime(hours.end) }
        if quietState == .unknownTime { status.isWaitingForClock = true }
        return status
    }
}
