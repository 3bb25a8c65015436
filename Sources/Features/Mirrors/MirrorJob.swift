internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Settings
internal import Wire

/// Keeps the buckets of all `[[mirror]]` sections equal to their sites, on one node of all homes.
final class MirrorJob: Job {
    /// The delay factor of the alert about a mirror that hasn't failed, but doesn't get its release either.
    private static let stalledFactor = 30

    private let context: any FeatureContext
    private let settings: LatestValue<[MirrorSettings]>
    private let requests = LatestValue<[String: MirrorWorker.Requests]>([:])

    init(_ context: any FeatureContext) {
        self.context = context
        settings = LatestValue(context.node.view.configuration.mirrors)
    }

    var scope: JobScope { .allHomes }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.mirrors) { self.apply($0) }] }

    func isEnabled(in configuration: Configuration) -> Bool { !configuration.mirrors.isEmpty }

    func stateKeys(in configuration: Configuration) -> [String] { configuration.mirrors.map(MirrorRecord.key) }

    /// Runs a task for each mirror. A change of its settings restarts only that one.
    func work() async {
        await settings.run(forAll: { $0 }) { [context, requests] mirror in
            var worker = MirrorWorker(mirror, context: context, requests: requests)
            await worker.run()
        }
    }

    // MARK: - Commands

    var handlers: [OperationHandler] {
        [
            OperationHandler(SyncMirrors.self, check: { _ = try self.find($0.name) }) {
                try await self.wait(for: $0, startsSync: true)
            },
            OperationHandler(AwaitMirrors.self, check: { _ = try self.find($0.name) }) {
                try await self.wait(for: $0, startsSync: false)
            },
        ]
    }

    /// Returns the mirror with a name, or all for nil.
    private func find(_ name: String?) throws(Refusal) -> [MirrorSettings] {
        let mirrors = settings.value.filter { name == nil || $0.name == name }
        guard !mirrors.isEmpty else {
            let subject = name == nil ? "no mirror yet" : "no mirror with this name"
            throw Refusal("there is \(subject). `bramble mirror add` makes one")
        }
        return mirrors
    }

    private func wait<Request: MirrorOperation>(for request: Request, startsSync: Bool) async throws(Refusal)
        -> [MirrorStatus]
    {
        let mirrors = try find(request.name)
        if startsSync { requestSync(of: mirrors) }
        let deadline = ContinuousClock.now + Request.maxWait
        while mirrors.contains(where: isBusy), ContinuousClock.now < deadline {
            guard await sleepUnlessCancelled(.milliseconds(20)) else { break }
        }
        guard mirrors.allSatisfy({ !isBusy($0) || MirrorTarget(of: $0, in: context) != nil }) else {
            throw Refusal("the node that does this work can't serve the site now. `bramble status` says why")
        }
        return mirrors.map { mirror in
            let isBusy = isBusy(mirror)
            var status = status(of: mirror, context.node.view)
            if isBusy { status.state = .syncing }
            return status
        }
    }

    private func apply(_ mirrors: [MirrorSettings]) {
        let changed = mirrors.filter { !settings.value.contains($0) }
        settings.publish(mirrors)
        requestSync(of: changed)
    }

    private func requestSync(of mirrors: [MirrorSettings]) {
        requests.update { for mirror in mirrors { $0[mirror.name, default: .init()].asked += 1 } }
    }

    private func isBusy(_ mirror: MirrorSettings) -> Bool {
        requests.value[mirror.name].map { $0.asked > $0.answered } != false
            || status(of: mirror, context.node.view).state == .syncing
    }

    // MARK: - Reports

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        let mirrors = statuses(view)
        report[.mirrors] = mirrors.isEmpty ? nil : mirrors
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        let mirrors = statuses(view)
        guard !mirrors.isEmpty else { return }
        let gauges: [(name: String, help: String, value: (MirrorStatus) -> Double)] = [
            ("current", "Whether the bucket has the current release.", { $0.state == .current ? 1 : 0 }),
            ("failing", "Whether the last sync has failed.", { $0.state == .failing ? 1 : 0 }),
            ("files", "The files of the last release that was copied.", { Double($0.content?.files ?? 0) }),
            ("bytes", "The size of those files.", { Double($0.content?.bytes ?? 0) }),
        ]
        for (name, help, value) in gauges {
            page.addFamily("bramble_mirror_\(name)", "gauge", help)
            for mirror in mirrors { page.addSample("bramble_mirror_\(name)", ["mirror": mirror.name], value(mirror)) }
        }
    }

    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] {
        [.mirror: configuration.mirrors.map(\.name)]
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        statuses(view).flatMap { mirror in
            let exposed = mirror.warning.map {
                Condition(.mirrorExposed, mirror.name, message: $0)
                    .with(\.warnings, ["The mirror \(mirror.name) needs you. \($0)"])
            }
            return [Self.lag(of: mirror), exposed].compactMap { $0 }
        }
    }

    private static func lag(of mirror: MirrorStatus) -> Condition? {
        guard mirror.state != .current else { return nil }
        let reason = mirror.problem ?? "No node has copied the release. `bramble mirror sync` says why."
        var condition = Condition(.mirror, mirror.name, message: "The mirror \(mirror.name) is out of date. \(reason)")
        condition.isExpected = mirror.problem == nil
        condition.isRetrying = mirror.state == .syncing && mirror.progress != nil
        if mirror.state != .failing { condition.delayFactor = stalledFactor }
        return condition
    }

    private func statuses(_ view: NodeView) -> [MirrorStatus] {
        view.configuration.mirrors.map { status(of: $0, view) }
    }

    private func status(of mirror: MirrorSettings, _ view: NodeView) -> MirrorStatus {
        MirrorRecord(of: mirror, in: view.node?.records).status(of: mirror, in: context)
    }
}
