internal import ControlAPI
internal import Exchange
internal import Homes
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
        let pairing = node.pairing.map { PairingReport($0, at: now) }
        let lease = LeaseReporting.report(node, names, at: now)
        let keys = KeyReporting.report(node, file: snapshot.configuredKeys)
        let isWaitingForAdmission = node.pairing?.isWaitingForAdmission ?? false
        // A keyless cluster of one requests admission too, but the new node is the one that should join.
        let isNewcomer = isWaitingForAdmission && node.pairing?.closesAt != nil
        let joinRequests: [String] = isNewcomer ? [] : (pairing?.warnings ?? [])
        var warnings: [String] = snapshot.warnings + joinRequests + snapshot.keyWarnings
        warnings += KeyReporting.warnings(keys)
        warnings +=
            snapshot.networkWarnings + snapshot.configurationProblems + snapshot.systemNotices + addressWarnings(node)
        warnings += AddressReporting.warnings(node, names, hasLeaseWarning: lease?.problem != nil)
        if snapshot.isNodeStale(at: now) { warnings.append(AddressReporting.staleWarning) }
        warnings += node.problems.map { sentence($0.text) }
        warnings += HardwareReporting.warnings(node)
        let differences = ReleaseStatusBuilder.replicationWarnings(
            node, names, unreachablePeers: snapshot.unreachablePeers,
            port: ReleasePort.forGossipPort(configuration.cluster.port))
        warnings += differences.filter { !warnings.contains($0) }
        let webServerProblems = [
            // Without a listener, the problem is among the health reasons.
            snapshot.httpListener == .closed ? nil : snapshot.httpProblem,
            snapshot.httpsProblem, snapshot.certificateProblem, snapshot.accessLogProblem,
        ]
        warnings +=
            webServerProblems.compactMap { $0 } + snapshot.homeCertificateWarnings + snapshot.siteSettingsWarnings
        warnings += ReleaseStatusBuilder.warnings(node, snapshot.exchangeProblem)
        warnings += snapshot.settingsWarnings + snapshot.sharedFileWarnings + SettingsWarnings.clusterWarnings(node)
        warnings += SyncProblems.warnings(node) + (HomeBackupRule(node.members)?.warnings(configuration.apps) ?? [])
        warnings += ReleaseStatusBuilder.warnings(of: snapshot.incompleteReleases, node)
        warnings += snapshot.internet.warnings + snapshot.dashboard.warnings
        warnings += HookStatus.warnings(snapshot.hooks, configuration.hooks)
        let apps = AppStatusBuilder.status(snapshot.apps, of: node, at: now)
        warnings += AppStatusBuilder.warnings(apps ?? [])
        let tunnels = TunnelStatusBuilder.status(snapshot, of: node)
        warnings += TunnelStatusBuilder.warnings(tunnels ?? [])
        let dns = DNSReporting.report(configuration, node)
        warnings += dns?.warnings ?? [configuration.dns.incompleteWarning].compactMap { $0 }
        let services = SharingReporting.services(snapshot, node)
        warnings += SharingReporting.warnings(services, node, node.sharing == nil ? snapshot.sharingProblem : nil)
        var site = siteStatus(snapshot, at: now)
        let isBehind = node.siteAccess.isBlocked
        if isBehind || !differences.isEmpty {
            site.replicationProblems =
                differences + [isBehind ? node.siteAccess.unavailableReason : nil].compactMap { $0 }
        }
        if let warning = site.skippedFiles?.warning { warnings.append(warning) }
        if let problem = lease?.problem { warnings.append(problem) }
        let mdns = snapshot.mdnsName.map { MDNSReport($0.name, $0.status) }
        // The cluster that this node waits for has the same name by default. The mDNS row still shows the conflict.
        if let mdns, mdns.state == .taken, !isWaitingForAdmission, let problem = mdns.problem {
            warnings.append(sentence(problem))
        }
        var report = StatusReport(
            node: NodeStatus(
                id: "\(node.session.node)", short: node.session.node.short, name: configuration.node.name,
                version: Version.current, uptimeSeconds: node.startedAt.elapsedSeconds(to: now),
                signal: LightsReport.name(of: node.signal), isDraining: node.isDraining),
            cluster: ClusterStatus(
                keyFingerprint: node.keyFingerprint,
                members: node.members.map { memberStatus($0, of: node, at: now) }),
            floating: node.floatingAddresses.map { floatingStatus($0, configuration, names, at: now) },
            site: site, health: healthStatus(node),
            drops: drops(snapshot, node),
            http: httpStatus(snapshot), lights: lightStatus(snapshot),
            hooks: HookStatus.all(snapshot.hooks, configuration.hooks, at: now), realTime: snapshot.isRealTime,
            lifelines: lifelineStatus(snapshot.lifelines, of: node, names),
            warnings: warnings)
        (report.lease, report.apps, report.services) = (lease, apps, services)
        report.sharing = SharingReporting.status(node, names, sharingProblem: snapshot.sharingProblem)
        report.mdns = mdns
        report.forwarding = snapshot.internet.forwarding?.status
        report.tunnels = tunnels
        report.pairing = pairing
        report.cluster.keys = keys
        HomeStatusBuilder.addHomes(of: snapshot, at: now, to: &report)
        report.dns = dns
        AlertTargets(snapshot).add(to: &report)
        for job in snapshot.jobs { job.addStatus(snapshot, at: now, to: &report) }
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
        StatusReport(
            node: NodeStatus(
                id: "", short: "", name: configuration.node.name, version: Version.current, uptimeSeconds: 0,
                signal: LightsReport.name(of: .cannotServe), isDraining: false),
            cluster: ClusterStatus(members: []), floating: [], site: SiteStatus(files: 0, bytes: 0),
            health: HealthStatus(serving: false, reasons: problems), drops: DroppedDatagramStatus([:]),
            http: WebServerStatus(port: configuration.http.port, requests: 0, openConnections: 0),
            lights: LightStatus(output: configuration.lights.output.rawValue), realTime: false, warnings: [])
    }

    private static func memberStatus(_ member: Member, of node: NodeSnapshot, at now: Instant) -> MemberStatus {
        let release = String(member.info.release, radix: 16)
        var status = MemberStatus(
            id: "\(member.id)", name: member.info.name, address: member.address.map { "\($0)" } ?? "",
            state: state(member.state), sinceSeconds: member.since.elapsedSeconds(to: now),
            isServing: member.info.isServing,
            isDraining: member.state.isPresent ? member.info.isDraining : node.drainedAbsentMembers.contains(member.id),
            release: member.info.release == 0
                ? nil : String((String(repeating: "0", count: 16 - release.count) + release).prefix(12)),
            isSelf: member.id == node.session.node)
        status.replicatesSite = member.info.replicatesSite
        if member.info.isDraining, member.state.isPresent, node.sharing?.busyNodes.contains(member.id) == true {
            status.isFinishingRequests = true
        }
        // The site replication state is more recent than the members' gossip.
        if let served = node.site.nodes.first(where: { $0.node == member.id })?.served {
            (status.releaseNumber, status.release) = (served.number, String(served.release.description.prefix(12)))
        }
        return status
    }

    static func state(_ state: Member.State) -> MemberStatus.State {
        switch state {
        case .alive: .alive
        case .suspect: .suspect
        case .dead: .dead
        case .left: .left
        }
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

    /// Returns a warning for each floating address that this node can't hold.
    private static func addressWarnings(_ node: NodeSnapshot) -> [String] {
        node.floatingAddresses.compactMap { floating in
            if let owner = floating.conflictingMAC {
                // A node that is alone may simply not have joined the cluster that owns the address.
                let isAlone = !node.members.contains { $0.id != node.session.node && $0.state.isPresent }
                return "Another device on this network (\(owner)) is using \(floating.address.ip), so "
                    + (isAlone
                        ? "this node doesn't take it. If that device is one of your nodes, let this node join its "
                            + "cluster. Otherwise, give"
                        : "no node takes it. Give") + " the cluster or that device another address."
            }
            return switch floating.fault {
            case nil: nil
            case .starting: "\(floating.address.ip): checking whether another device has this address."
            case .some(let problem): "\(floating.address.ip) is left to other nodes: \(problem.text)."
            }
        }
    }

    /// Capitalizes a log message and adds a period.
    static func sentence(_ text: String) -> String { text.prefix(1).uppercased() + text.dropFirst() + "." }

    private static func siteStatus(_ snapshot: DaemonState.Snapshot, at now: Instant) -> SiteStatus {
        var status = SiteStatus(
            release: snapshot.site?.release, files: snapshot.site?.fileCount ?? 0, bytes: snapshot.site?.byteCount ?? 0,
            activatedSecondsAgo: snapshot.site?.activatedAt.elapsedSeconds(to: now),
            problem: snapshot.siteProblem ?? snapshot.siteWarning)
        let served = snapshot.node?.site.served
        if served?.release.description == status.release { status.number = served?.number }
        if let node = snapshot.node {
            status.releases = ReleaseStatusBuilder.releases(node)
            status.hosts = ReleaseStatusBuilder.hosts(node)
        }
        if let skipped = snapshot.site?.skippedFiles, skipped.count > 0 {
            status.skippedFiles = SkippedFilesStatus(skipped)
        }
        return status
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

extension NodeSnapshot {
    /// The name of each member.
    var memberNames: [NodeID: String] {
        Dictionary(members.map { ($0.id, $0.info.name) }, uniquingKeysWith: { first, _ in first })
    }
}
