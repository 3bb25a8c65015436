internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Settings
internal import Wire

/// Runs the services for vitals, traffic and events. They have no thread and no timer: the self-check calls `tick`.
final class TelemetryJob: Job, HardwareWatcher {
    private let hardware: HardwareService
    private let vitals: VitalsService
    private let traffic: TrafficService
    private let events: EventService
    private let inbox: TelemetryInbox

    init(_ context: any FeatureContext) {
        hardware = HardwareService(context)
        vitals = VitalsService(context, hardware: hardware)
        traffic = TrafficService(context)
        events = EventService(context)
        inbox = context.telemetry.inbox
        let name = context.node.view.configuration.node.name
        context.events.record(.start, "\(name) has started, with Bramble \(Version.full).", level: .info)
        CardReportImporter.run(directory: context.data.dataPath, events: context.events)
    }

    /// It logs the node's last events.
    var stopStage: StopStage { .afterNode }
    var handlers: [OperationHandler] { [.init(TelemetryRequest.self) { await self.reply(to: $0) }] }
    var routes: [Route] { TelemetryRoutes.all }

    /// The dashboard's live vitals and events.
    var topics: [StreamTopic] {
        [
            .state("vitals", scope: .read, of: VitalsReport.self) { [vitals] send in await vitals.stream(send) },
            .events("event", scope: .read, of: ClusterEvent.self) { [events] send in
                await events.subscribe { if !$0.kind.isAdminOnly { send($0) } }
            },
            .events("admin_event", scope: .admin, of: ClusterEvent.self) { [events] send in
                await events.subscribe { if $0.kind.isAdminOnly { send($0) } }
            },
        ]
    }

    var freeDiskBytes: UInt64? { hardware.latest.card?.freeBytes }

    func readDisk() { hardware.readDisk() }

    func writeHardwareMetrics(to page: inout MetricsPage) { hardware.writeMetrics(to: &page) }

    func tick(isDiskReadable: Bool, at now: Instant) {
        hardware.tick(isDiskReadable: isDiskReadable, at: now)
        traffic.tick(at: now)
        events.tick(at: now)
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.events.run() }
            group.addTask { await self.vitals.run() }
            for await (bytes, sender) in inbox.messages.stream { receive(bytes, from: sender) }
        }
    }

    private func receive(_ bytes: [UInt8], from sender: NodeID) {
        switch try? TelemetryMessage(decoding: bytes) {
        case .watch(let seconds): vitals.addWatcher(sender, seconds: seconds)
        case .vitals(let sample): vitals.receive(sample, from: sender)
        case .event(let event, let age, let date): events.receive(event, ageMilliseconds: age, date: date)
        case .traffic(let increase, let bootCounter, let salt):
            traffic.receive(increase, from: Session(node: sender, bootCounter: bootCounter, salt: salt))
        case nil: break
        }
    }

    private func reply(to request: TelemetryRequest) async -> TelemetryRequest.Output {
        var reply = TelemetryRequest.Output()
        switch request.action {
        case .vitals: reply.vitals = await vitals.report()
        case .traffic: reply.traffic = await traffic.report(request.range ?? .hour)
        case .events: reply.events = await events.report(request)
        case .localTraffic: reply.series = traffic.localSeries(request.range ?? .hour)
        case .localEvents: reply.events = EventsReport(events: events.localEvents(request), missingNodes: [])
        }
        return reply
    }
}
