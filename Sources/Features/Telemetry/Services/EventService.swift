internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Keeps this node's event log, sends its own events to the peers, and passes new events to subscribers.
final class EventService: Sendable {
    private struct State {
        var store: EventStore
        var translator = NodeEventTranslator()
        var limits: [ClusterEvent.Kind: RateLimit] = [:]
        /// This node's latest events, for peers that appear.
        var recent: [(entry: EventLog.Entry, at: Instant)] = []
        var subscribers: [UInt64: AsyncStream<ClusterEvent>.Continuation] = [:]
        var nextClockCheck = Instant.zero
    }

    /// How many own events of one kind are logged.
    private static let limit = RateLimit(interval: .seconds(5), burst: 40)
    private static let maxRecent = (count: 8, age: Duration.seconds(120))
    private static let clockCheckInterval = Duration.seconds(10)

    private let context: any FeatureContext
    private let state: Mutex<State>

    init(_ context: any FeatureContext) {
        self.context = context
        let bytes = context.telemetry.loadEventLog(limit: EventFile.maxSize + 1)
        state = Mutex(State(store: EventStore(file: bytes, at: MonotonicClock.now())))
    }

    /// Logs the submitted events until the task is cancelled, and then writes what is left.
    func run() async {
        for await (submission, instant) in context.telemetry.submittedEvents { handle(submission, at: instant) }
        let date = WallClock.unixMilliseconds
        save(state.withLock { $0.store.flush(at: MonotonicClock.now(), date: date) })
    }

    /// Adds the dates once the clock is set, and starts a write if one is due. Call it about once a second.
    func tick(at now: Instant) {
        let write = state.withLock { state in
            if state.nextClockCheck <= now {
                state.nextClockCheck = now.advanced(by: Self.clockCheckInterval)
                if state.store.isWaitingForClock, let date = WallClock.unixMilliseconds {
                    state.store.setClock(to: date, at: now)
                }
            }
            return state.store.takeWrite(at: now)
        }
        if let write { save(write) }
    }

    /// Logs a peer's event.
    func receive(_ event: LoggedEvent, ageMilliseconds age: UInt32, date: Int64?) {
        add(event, at: MonotonicClock.now().advanced(by: .milliseconds(-Int64(age))), senderDate: date)
    }

    /// Passes each new event to `send`, until the task is cancelled.
    func subscribe(_ send: (ClusterEvent) -> Void) async {
        let (events, continuation) = AsyncStream.makeStream(
            of: ClusterEvent.self, bufferingPolicy: .bufferingNewest(256))
        let id = UInt64.random(in: .min ... .max)
        state.withLock { $0.subscribers[id] = continuation }
        defer { state.withLock { $0.subscribers[id] = nil } }
        for await event in events { send(event) }
    }

    /// Returns the requested events of this node's log.
    func localEvents(_ request: TelemetryRequest) -> [ClusterEvent] {
        let store = state.withLock { $0.store }
        return EventQuery(request).select(
            from: store.events(at: MonotonicClock.now(), date: WallClock.unixMilliseconds))
    }

    /// Returns the requested events of all nodes.
    func report(_ request: TelemetryRequest) async -> EventsReport {
        let query = EventQuery(request)
        let peers = await PeerReplies(to: query.peerRequest(having: localEvents(request)), context, part: \.events)
        // A slow peer delays the report, so the ages are brought to one moment.
        let now = MonotonicClock.now()
        let remote = peers.replies.map { report, receivedAt in
            report.events.map { event in
                var event = event
                let delay = receivedAt.duration(to: now).wholeNanoseconds / 1_000_000
                event.ageMilliseconds = min(event.ageMilliseconds, .max - delay) + delay
                return event
            }
        }
        return EventsReport(events: query.merge(localEvents(request), with: remote), missingNodes: peers.missingNodes)
    }

    private func handle(_ submission: SubmittedEvent, at instant: Instant) {
        let snapshot = context.node.view
        let (name, id) = (snapshot.configuration.node.name, UInt64.random(in: .min ... .max))
        switch submission {
        case .own(let kind, let level, let text):
            share(LoggedEvent(id: id, kind, level: level, node: name, text: text), at: instant)
        case .observed(let kind, let level, let text, let key):
            add(LoggedEvent(id: LoggedEvent.id(of: key), kind, level: level, node: nil, text: text), at: instant)
        case .node(let event):
            if case .memberChanged(let member, let before) = event, member.state == .alive, before != .suspect {
                resendRecentEvents(to: member.id)
            }
            let (own, members) = (snapshot.node?.session.node ?? NodeID(high: 0, low: 0), snapshot.node?.members ?? [])
            let isLinkDown = snapshot.node?.health.reasons.contains(where: \.isLinkDown) == true
            let output = state.withLock {
                $0.translator.translate(
                    event, own: own, name: name, members: members, isLinkDown: isLinkDown, newID: id)
            }
            switch output {
            case .own(let event): share(event, at: instant)
            case .observed(let event): add(event, at: instant)
            case nil: break
            }
        }
    }

    /// Logs an event of this node, and sends it to all peers.
    private func share(_ event: LoggedEvent, at instant: Instant) {
        let isAllowed = state.withLock { $0.limits[event.kind, default: Self.limit].allow(at: instant) }
        guard isAllowed, let entry = add(event, at: instant) else { return }
        state.withLock { $0.recent = ($0.recent + [(entry, instant)]).suffix(Self.maxRecent.count) }
        send(entry, of: instant, to: nil)
    }

    /// A node's start, for example, happens before it knows any peer.
    private func resendRecentEvents(to peer: NodeID) {
        let now = MonotonicClock.now()
        for (entry, instant) in state.withLock({ $0.recent }) where instant.duration(to: now) < Self.maxRecent.age {
            send(entry, of: instant, to: [peer])
        }
    }

    private func send(_ entry: EventLog.Entry, of instant: Instant, to peers: [NodeID]?) {
        let message = TelemetryMessage.event(
            entry.event, ageMilliseconds: UInt32(clamping: Self.age(of: instant)), unixMilliseconds: entry.date)
        context.telemetry.send(message.bytes, to: peers)
    }

    @discardableResult
    private func add(_ event: LoggedEvent, at instant: Instant, senderDate: Int64? = nil) -> EventLog.Entry? {
        let age = Self.age(of: instant)
        let date = WallClock.unixMilliseconds.map { $0 - age } ?? senderDate
        return state.withLock { state in
            guard let entry = state.store.add(event, at: instant, date: date) else { return nil }
            for subscriber in state.subscribers.values { subscriber.yield(ClusterEvent(entry, ageMilliseconds: age)) }
            return entry
        }
    }

    private static func age(of instant: Instant) -> Int64 {
        instant.duration(to: MonotonicClock.now()).wholeNanoseconds / 1_000_000
    }

    private func save(_ write: EventStore.Write) {
        context.telemetry.saveEventLog(write.bytes, replacesFile: write.replacesFile) {
            self.state.withLock { $0.store.writeFailed() }
        }
    }
}
