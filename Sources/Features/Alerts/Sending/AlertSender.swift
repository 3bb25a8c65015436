internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// The loop of the node that sends alerts: it drives `AlertScheduler` and `Heartbeat`, and makes their requests.
struct AlertSender {
    private enum Event: Sendable {
        case tick
        case delivered(AlertMessage, target: String, DeliveryError?)
        case pinged(DeliveryError?)
        case probed(target: String, DeliveryError?)
    }

    private let client: AlertClient
    private let context: any FeatureContext
    private let tickInterval: Duration
    private var scheduler: AlertScheduler
    private var heartbeat: (settings: AlertSettings, schedule: Heartbeat)?

    /// The age from which the state that the node thread has published isn't believed.
    private static let maxStateAge = Duration.seconds(2)

    init(delay: Duration, client: AlertClient, context: any FeatureContext) {
        (self.client, self.context) = (client, context)
        tickInterval = min(delay / 4, .seconds(1))
        scheduler = AlertScheduler(delay: delay)
    }

    /// Runs until the task is cancelled.
    mutating func run() async {
        let (events, continuation) = AsyncStream.makeStream(of: Event.self)
        await withDiscardingTaskGroup { group in
            continuation.yield(.tick)
            for await event in events where !Task.isCancelled {
                let old = AlertLedger(context.node.records)
                var ledger = old
                for work in handle(event, &ledger) { group.addTask { continuation.yield(await work()) } }
                guard ledger != old else { continue }
                report(failures: ledger.failures, after: old.failures)
                // The next event must see this change, or a message would be sent again.
                await context.node.update({ [ledger] in ledger.write(changesSince: old, to: &$0) }) {
                    AlertLedger($0) != old
                }
            }
        }
    }

    /// Handles an event, and returns the tasks to start. Each ends with another event.
    private mutating func handle(_ event: Event, _ ledger: inout AlertLedger) -> [@Sendable () async -> Event] {
        let now = MonotonicClock.now()
        switch event {
        case .tick:
            let timer: @Sendable () async -> Event = { [tickInterval] in
                _ = await sleepUnlessCancelled(tickInterval)
                return .tick
            }
            return [timer] + dueRequests(&ledger, at: now)
        case .delivered(let message, let target, let error):
            scheduler.finish(target, error: error, ledger: &ledger, at: now)
            guard error == nil else { return [] }
            let text = "Sent to \(target): " + message.alerts.map(\.summary).joined(separator: " ")
            context.logger.notice("an alert was sent to \(target): \(message.title)")
            context.events.record(.alert, text, level: .info)
        case .probed(let target, let error): scheduler.finish(target, error: error, ledger: &ledger, at: now)
        case .pinged(let error): heartbeat?.schedule.finish(error: error, ledger: &ledger, at: now)
        }
        return []
    }

    private mutating func dueRequests(_ ledger: inout AlertLedger, at now: Instant) -> [@Sendable () async -> Event] {
        let isStale = context.changes.publishedAt.duration(to: now) > Self.maxStateAge
        let (view, homes, client) = (context.node.view, context.homes.linked, client)
        guard let node = view.node, !isStale else { return [] }
        // Without a network, what this node knows about the others is wrong.
        if node.health.reasons.contains(where: \.isLinkDown)
            || node.problems.contains(where: { $0.problem == .isolated })
        {
            scheduler.reset()
            return []
        }
        guard let conditions = context.reports.conditions(at: now) else { return [] }
        let inventory = AlertInventory(view.configuration, node, homes: homes, jobs: context.jobs)
        let input = AlertScheduler.Input(
            conditions: inventory.observations(of: conditions, earlier: scheduler.subjects(ledger)),
            targets: AlertTargets(view).used,
            node: node.session.node)
        var requests: [@Sendable () async -> Event] = []
        for delivery in scheduler.update(input, ledger: &ledger, at: now) {
            if delivery.isProbe {
                requests.append { .probed(target: delivery.target.name, await client.probe(delivery.target)) }
                continue
            }
            let message = AlertMessage(delivery.alerts, home: homes?.alertName)
            requests.append {
                .delivered(message, target: delivery.target.name, await client.send(message, to: delivery.target))
            }
        }
        let settings = view.configuration.alerts
        if settings.heartbeat.isEmpty {
            heartbeat = nil
            Heartbeat.removeFailure(from: &ledger)
        } else if heartbeat?.settings != settings {
            heartbeat = (settings, Heartbeat(interval: settings.heartbeatInterval))
        }
        let isAllWell = scheduler.isAllWell(ledger) && !conditions.hasOutage
        if heartbeat?.schedule.start(isAllWell: isAllWell, at: now) == true {
            requests.append { .pinged(await client.ping(settings.heartbeat)) }
        }
        return requests
    }

    /// Logs each target that has begun to fail.
    private func report(failures: [String: String], after old: [String: String]) {
        for (name, reason) in failures where old[name] == nil {
            context.logger.warning("nothing arrives at \(name). \(reason) Bramble keeps trying")
            context.events.record(.alert, "Nothing arrives at \(name). \(reason)", level: .warning)
        }
    }
}
