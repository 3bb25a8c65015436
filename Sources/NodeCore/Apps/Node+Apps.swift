public import Balancing
internal import Membership
public import Wire

/// What this node and the others say of their copies of the apps.
struct AppNews: Sendable {
    /// How it stands with this node's own.
    var own: [CopyReport] = []
    /// The programs of apps that this node runs.
    var programs: [ProgramReport]?
    /// Whether the others were told that all of them rest.
    var isResting = false
    /// When the others are told again: a datagram may get lost.
    var nextAt: Instant?
    /// The nodes that have said something, and when they did last.
    var heard: [NodeID: Instant] = [:]

    /// Between two reports that say the same.
    static let interval = Duration.seconds(1)
    /// Who has said nothing for so long has no app any more.
    static let memory = Duration.milliseconds(3500)
}

extension Node {
    /// It stands so with this node's copies of the apps. The others are told at once if it is news.
    public mutating func tellApps(_ reports: [CopyReport], at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        let isNews = reports.map(\.withoutLoad) != apps.own.map(\.withoutLoad)
        apps.own = reports
        var actions: [Action] = []
        if isNews { sendApps(at: now, into: &actions) }
        return actions
    }

    /// The apps did this in the last hour for this node's visitors: the others learn it, so that people can ask any node.
    public mutating func tellTraffic(_ traffic: [CopyTraffic]) -> [Action] {
        let others = company.present.compactMap { $0.address.map(Destination.address) }
        guard !isStopped, !others.isEmpty else { return [] }
        var actions: [Action] = []
        for message in CopyTraffic.messages(of: traffic) {
            send([MessageKind.appTraffic] + message, to: others, into: &actions)
        }
        return actions
    }

    mutating func receiveTraffic(_ payload: [UInt8], sender: Session, into actions: inout [Action]) {
        do {
            actions.append(.noteTraffic(try CopyTraffic.decode(payload.dropFirst()), of: sender.node))
        } catch {
            ignored.count("malformed traffic of an app")
        }
    }

    /// This node runs these programs of apps, and no others.
    public mutating func tellPrograms(_ programs: [ProgramReport], at now: Instant) -> [Action] {
        guard !isStopped, programs != apps.programs ?? [] else { return [] }
        apps.programs = programs
        var actions: [Action] = []
        sendApps(at: now, into: &actions)
        return actions
    }

    mutating func receivePrograms(_ payload: [UInt8], sender: Session, into actions: inout [Action]) {
        do {
            actions.append(.notePrograms(try ProgramReport.decode(payload.dropFirst()), of: sender.node))
        } catch {
            ignored.count("malformed word of a program")
        }
    }

    /// Takes an app on a node out of service, or puts it back; nil if the node can't be reached.
    public mutating func setAppDraining(_ draining: Bool, of app: String, on node: NodeID) -> [Action]? {
        guard node != session.node else { return [.setAppDraining(app, draining)] }
        return command(.setAppDraining(node, app: app, draining), to: node)
    }

    /// Whether other nodes may pass requests on to apps on this one.
    public var lendsApps: Bool { !apps.own.isEmpty && company.isPresent }

    /// When this node drains or stops, tells the others at once not to use its apps.
    mutating func settleApps(at now: Instant, into actions: inout [Action]) {
        guard apps.isResting != (isDraining || isStopping) else { return }
        apps.isResting.toggle()
        if !apps.own.isEmpty { sendApps(at: now, into: &actions) }
    }

    private mutating func sendApps(at now: Instant, into actions: inout [Action]) {
        apps.nextAt = apps.own.isEmpty ? nil : now.advanced(by: AppNews.interval)
        let others = company.present.compactMap { $0.address.map(Destination.address) }
        guard !others.isEmpty else { return }
        var reports = apps.own
        for index in reports.indices where apps.isResting { reports[index].isResting = true }
        send([MessageKind.apps] + CopyReport.message(of: reports), to: others, into: &actions)
        guard let programs = apps.programs else { return }
        send([MessageKind.programs] + ProgramReport.message(of: programs), to: others, into: &actions)
    }

    mutating func receiveApps(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        do {
            let reports = try CopyReport.decode(payload.dropFirst())
            apps.heard[sender.node] = reports.isEmpty ? nil : now
            actions.append(.useApps(reports, of: sender.node, at: source))
        } catch {
            ignored.count("malformed word of an app")
        }
    }

    /// Whoever can't be reached has no app for this node's visitors.
    mutating func forgetApps(of node: NodeID, into actions: inout [Action]) {
        guard apps.heard.removeValue(forKey: node) != nil else { return }
        actions.append(.forgetApps(of: node))
    }

    mutating func appsDeadline(at now: Instant, into actions: inout [Action]) {
        if let next = apps.nextAt, next <= now { sendApps(at: now, into: &actions) }
        for (node, heard) in apps.heard where heard.advanced(by: AppNews.memory) <= now {
            forgetApps(of: node, into: &actions)
        }
    }

    var appsNextDeadline: Instant? {
        let silence = apps.heard.values.min()?.advanced(by: AppNews.memory)
        return [apps.nextAt, silence].compactMap { $0 }.min()
    }
}

extension CopyReport {
    /// Loads change all the time.
    fileprivate var withoutLoad: CopyReport {
        var report = self
        report.load = 0
        return report
    }
}
