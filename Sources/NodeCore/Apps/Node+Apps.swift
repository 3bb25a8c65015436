public import Balancing
internal import Membership
public import Wire

/// What this node and the others say of their copies of the apps.
struct AppReportState: Sendable {
    /// How it stands with this node's own.
    var local: [UpstreamReport] = []
    /// The programs of apps that this node runs.
    var programs: [ProgramReport]?
    /// Whether the others were told that all of them rest.
    var isOutOfService = false
    /// When the others are told again: a datagram may get lost.
    var resendAt: Instant?
    /// The nodes that have said something, and when they did last.
    var lastReceivedAt: [NodeID: Instant] = [:]

    /// Between two reports that say the same.
    static let resendInterval = Duration.seconds(1)
    /// Who has said nothing for so long has no app any more.
    static let reportTimeout = Duration.milliseconds(3500)
}

extension Node {
    /// It stands so with this node's copies of the apps. The others are told at once if it is news.
    public mutating func reportApps(_ reports: [UpstreamReport], at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        let hasChanged = reports.map(\.withoutLoad) != apps.local.map(\.withoutLoad)
        apps.local = reports
        var actions: [Action] = []
        if hasChanged { sendApps(at: now, into: &actions) }
        return actions
    }

    /// The apps did this in the last hour for this node's visitors: the others learn it, so that people can ask any node.
    public mutating func reportTraffic(_ traffic: [UpstreamTraffic]) -> [Action] {
        let others = membershipView.presentPeers.compactMap { $0.address.map(Destination.address) }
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

    /// This node runs these programs of apps, and no others.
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

    /// Takes an app on a node out of service, or puts it back; nil if the node can't be reached.
    public mutating func setAppDraining(_ draining: Bool, of app: String, on node: NodeID) -> [Action]? {
        guard node != session.node else { return [.setAppDraining(app, draining)] }
        return sendCommand(.setAppDraining(node, app: app, draining), to: node)
    }

    /// Whether other nodes may pass requests on to apps on this one.
    public var servesAppsToPeers: Bool { !apps.local.isEmpty && membershipView.hasPresentPeers }

    /// When this node drains or stops, tells the others at once not to use its apps.
    mutating func reconcileApps(at now: Instant, into actions: inout [Action]) {
        guard apps.isOutOfService != (isDraining || isStopping) else { return }
        apps.isOutOfService.toggle()
        if !apps.local.isEmpty { sendApps(at: now, into: &actions) }
    }

    private mutating func sendApps(at now: Instant, into actions: inout [Action]) {
        apps.resendAt = apps.local.isEmpty ? nil : now.advanced(by: AppReportState.resendInterval)
        let others = membershipView.presentPeers.compactMap { $0.address.map(Destination.address) }
        guard !others.isEmpty else { return }
        var reports = apps.local
        for index in reports.indices where apps.isOutOfService { reports[index].isDraining = true }
        send([MessageKind.apps] + UpstreamReport.encodeMessage(of: reports), to: others, into: &actions)
        guard let programs = apps.programs else { return }
        send([MessageKind.programs] + ProgramReport.encodeMessage(of: programs), to: others, into: &actions)
    }

    mutating func receiveApps(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        do {
            let reports = try UpstreamReport.decode(payload.dropFirst())
            apps.lastReceivedAt[sender.node] = reports.isEmpty ? nil : now
            actions.append(.setUpstreams(reports, of: sender.node, at: source))
        } catch {
            ignored.increment("malformed word of an app")
        }
    }

    /// Whoever can't be reached has no app for this node's visitors.
    mutating func removeUpstreams(of node: NodeID, into actions: inout [Action]) {
        guard apps.lastReceivedAt.removeValue(forKey: node) != nil else { return }
        actions.append(.removeUpstreams(of: node))
    }

    mutating func handleAppsDeadline(at now: Instant, into actions: inout [Action]) {
        if let next = apps.resendAt, next <= now { sendApps(at: now, into: &actions) }
        for (node, receivedAt) in apps.lastReceivedAt where receivedAt.advanced(by: AppReportState.reportTimeout) <= now
        {
            removeUpstreams(of: node, into: &actions)
        }
    }

    var appsNextDeadline: Instant? {
        let firstExpiry = apps.lastReceivedAt.values.min()?.advanced(by: AppReportState.reportTimeout)
        return [apps.resendAt, firstExpiry].compactMap { $0 }.min()
    }
}

extension UpstreamReport {
    /// Loads change all the time.
    fileprivate var withoutLoad: UpstreamReport {
        var report = self
        report.load = 0
        return report
    }
}
