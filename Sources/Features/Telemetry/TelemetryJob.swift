internal import ControlAPI
internal import Dashboard
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Telemetry
internal import Wire

/// Creates and runs the services for vitals, traffic, events and conditions. They have no thread and no timer of their
/// own: the self-check calls `tick`.
final class TelemetryServices: Service {
    let hardware: HardwareService
    private let vitals: VitalsService
    private let traffic: TrafficService
    private let events: EventService
    private let conditions: ConditionMonitor
    private let inbox: TelemetryInbox

    init(files: NodeFiles, fileWriter: NodeFileWriter, daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        hardware = HardwareService(
            dataDirectory: files.directory, daemonState: daemonState, mailbox: mailbox, logger: logger)
        vitals = VitalsService(daemonState: daemonState, mailbox: mailbox)
        traffic = TrafficService(daemonState: daemonState, mailbox: mailbox)
        events = EventService(files: files, fileWriter: fileWriter, daemonState: daemonState, mailbox: mailbox)
        conditions = ConditionMonitor(daemonState: daemonState, mailbox: mailbox)
        inbox = daemonState.telemetry
        let name = daemonState.snapshot.configuration.node.name
        daemonState.events.record(.start, "\(name) has started, with Bramble \(Version.current).")
        CardReportImporter.run(directory: files.directory, events: daemonState.events)
    }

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

    /// Does the periodic work. Call it about once a second.
    func tick(isDiskReadable: Bool, at now: Instant) {
        hardware.tick(isDiskReadable: isDiskReadable, at: now)
        traffic.tick(at: now)
        events.tick(at: now)
        conditions.tick(at: now)
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await self.events.run() }
                group.addTask { await self.vitals.run() }
                group.addTask {
                    for await (bytes, sender) in self.inbox.messages.stream { self.receive(bytes, from: sender) }
                }
                for await call in self.inbox.requests.stream {
                    group.addTask { call.respond(await self.reply(to: call.request)) }
                }
            }
        }
    }

    private func receive(_ bytes: [UInt8], from sender: NodeID) {
        switch try? TelemetryMessage(decoding: bytes) {
        case .watch(let seconds): vitals.addWatcher(sender, seconds: seconds)
        case .vitals(let sample): vitals.receive(sample, from: sender)
        case .event(let event, let age, let date): events.receive(event, ageMilliseconds: age, date: date)
        case .traffic(let increase, let bootCounter, let salt):
            traffic.receive(increase, from: Session(node: sender, bootCounter: bootCounter, salt: salt))
        case .condition(let message): conditions.receive(message, from: sender)
        case nil: break
        }
    }

    private func reply(to request: TelemetryRequest) async -> ControlReply {
        var reply = ControlReply.success()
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
