public import Balancing
internal import ClusterState
internal import Membership
public import Wire

/// This node's app instance reports, and when peers last sent theirs.
struct AppReportState: Sendable {
    /// The status of this node's app instances.
    var local: [UpstreamReport] = []
    /// The app programs that this node runs.
    var programs: [ProgramReport]?
    /// Whether peers were told that all local instances are out of service.
    var isOutOfService = false
    /// When to resend the reports, in case a datagram was lost.
    var resendAt: Instant?
    /// The latest reports of the peers that have app instances.
    var peers = ExpiringStates<NodeID, [UpstreamReport]>(lifetime: Self.reportTimeout)

    /// The time between two unchanged reports.
    static let resendInterval = Duration.seconds(1)
    /// How long a peer may be silent before its upstreams are removed.
    static let reportTimeout = Duration.milliseconds(3500)
}

extension Node {
    /// Updates the status of this node's app instances. Changes other than load are sent to peers immediately.
    public mutating func reportApps(_ reports: [UpstreamReport], at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        let hasChanged = reports.map(\.withoutLoad) != apps.local.map(\.withoutLoad)
        apps.local = reports
        var actions: [Action] = []
        if hasChanged { sendApps(at: now, into: &actions) }
        return actions
    }

    /// Sends peers the last hour's app traffic from this node's clients, so that any node can report the total.
    public mutating func reportTraffic(_ traffic: [UpstreamTraffic]) -> [Action] {
        let others = membershipView.presentAddresses.map(Destination.address)
        guard !isStopped, !others.isEmpty else { return [] }
        var actions: [Action] = []
        for message in UpstreamTraffic.encodeMessages(of: traffic) {
            send([MessageKind.appTraffic] + message, to: others, into: &actions)
        }
        return actions
    }

    mutating func receiveTraffic(_ payload: [UInt8], sender: Session, into actions: inout [Action]) {
        do {
            actions.append(.recordTraffic(try UpstreamTraffic.decode(payload.dropFirst()), of: sender.node))
        } catch {
            ignored.increment("malformed traffic of an app")
        }
    }

    /// Updates the list of app programs that this node runs, and sends it to peers if it changed.
    public mutating func reportPrograms(_ programs: [ProgramReport], at now: Instant) -> [Action] {
        guard !isStopped, programs != apps.programs ?? [] else { return [] }
        apps.programs = programs
        var actions: [Action] = []
        sendApps(at: now, into: &actions)
        return actions
    }

    mutating func receivePrograms(_ payload: [UInt8], sender: Session, into actions: inout [Action]) {
        do {
            actions.append(.recordPrograms(try ProgramReport.decode(payload.dropFirst()), of: sender.node))
        } catch {
            ignored.increment("malformed word of a program")
        }
    }

    /// Drains or resumes an app on any member, including this node and absent members.
    ///
    /// A member of an earlier version is sent the command three times instead, because it is not acknowledged.
    public mutating func setAppDraining(
        _ draining: Bool, of app: String, on node: NodeID, at now: Instant
    ) -> (delivery: DrainDelivery, actions: [Action]) {
        guard let member = membership.members.first(where: { $0.id == node }) else { return (.undeliverable, []) }
        guard member.info.readsAppDrainRecords else {
            let actions = sendCommand(.setAppDraining(node, app: app, draining), to: node)
            return actions.map { (.immediate, $0) } ?? (.undeliverable, [])
        }
        let actions = updateRecords(at: now) {
            $0.write(AppDrain(isDrained: draining), to: .drain(ofApp: app, on: node))
        }
        return (member.state.isPresent ? .immediate : .deferred, actions)
    }

    /// Makes this node's app drain records agree with its own file at startup; see `RecordReplica.restoreAppDrains`.
    public mutating func restoreAppDrains(_ drained: Set<String>, at now: Instant) -> [Action] {
        guard !records.values(of: AppDrain.self).isEmpty else { return [] }
        let node = session.node
        return updateRecords(at: now) { $0.restoreAppDrains(drained, of: node) }
    }

    /// Whether other nodes may proxy requests to apps on this node.
    var servesAppsToPeers: Bool { !apps.local.isEmpty && membershipView.hasPresentPeers }

    /// Notifies peers immediately when this node's apps become unavailable (drain or stop) or available again.
    mutating func reconcileApps(at now: Instant, into actions: inout [Action]) {
        guard apps.isOutOfService != (isDraining || isStopping) else { return }
        apps.isOutOfService.toggle()
        if !apps.local.isEmpty { sendApps(at: now, into: &actions) }
    }

    /// Sends peers this node's instance and program reports, and schedules the next resend.
    private mutating func sendApps(at now: Instant, into actions: inout [Action]) {
        apps.resendAt = apps.local.isEmpty ? nil : now.advanced(by: AppReportState.resendInterval)
        let others = membershipView.presentAddresses.map(Destination.address)
        guard !others.isEmpty else { return }
        var reports = apps.local
        for index in reports.indices where apps.isOutOfService { reports[index].isDraining = true }
        send([MessageKind.apps] + UpstreamReport.encodeMessage(of: reports), to: others, into: &actions)
        guard let programs = apps.programs else { return }
        send([MessageKind.programs] + ProgramReport.encodeMessage(of: programs), to: others, into: &actions)
    }

    /// Replaces a peer's upstreams with the ones that it reports.
    mutating func receiveApps(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        do {
            let reports = try UpstreamReport.decode(payload.dropFirst())
            if reports.isEmpty {
                apps.peers.remove(sender.node)
            } else {
                apps.peers.update(reports, for: sender.node, at: now)
            }
            actions.append(.setUpstreams(reports, of: sender.node, at: source))
        } catch {
            ignored.increment("malformed word of an app")
        }
    }

    /// Removes the upstreams of an unreachable peer.
    mutating func removeUpstreams(of node: NodeID, into actions: inout [Action]) {
        if apps.peers.remove(node) { actions.append(.removeUpstreams(of: node)) }
    }

    /// Resends the local reports if due, and removes the upstreams of peers that have gone silent.
    mutating func handleAppsDeadline(at now: Instant, into actions: inout [Action]) {
        if let next = apps.resendAt, next <= now { sendApps(at: now, into: &actions) }
        actions += apps.peers.removeExpired(at: now).sorted().map { .removeUpstreams(of: $0) }
    }

    var appsNextDeadline: Instant? { [apps.resendAt, apps.peers.nextExpiry].compactMap { $0 }.min() }
}

extension UpstreamReport {
    /// The report with its load zeroed for comparison, because load changes constantly.
    fileprivate var withoutLoad: UpstreamReport {
        var report = self
        report.load = 0
        return report
    }
}
