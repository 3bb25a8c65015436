internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Synchronization
internal import Wire

/// Collects the peers' vitals while someone looks at them, and sends this node's to the peers that watch it.
///
/// Watching is a lease that the watcher renews. Without one, this service sends nothing and has no timer.
final class VitalsService: Sendable {
    private struct State {
        /// When each watching peer's lease ends.
        var watchers: [NodeID: Instant] = [:]
        var samples: [NodeID: (sample: VitalsSample, at: Instant)] = [:]
        /// The number of reports and streams that wait for changes.
        var observerCount = 0
    }

    /// How often a stream renews its leases, and so how often it gets new measurements.
    private static let renewalInterval = Duration.seconds(5)
    /// How long a lease or a sample lasts. It allows for two lost datagrams.
    private static let leaseSeconds: UInt8 = 16
    /// The minimum time between two checks for changes, which combines the replies of many peers.
    private static let minCheckInterval = Duration.milliseconds(40)
    /// How long to wait for replies before asking again, or before giving up on older versions.
    private static let replyTimeout = Duration.milliseconds(300)

    private let context: any FeatureContext
    private let hardware: HardwareService
    private let state = Mutex(State())
    private var changes: LatestValue<UInt64> { context.telemetry.inbox.changes }

    init(_ context: any FeatureContext, hardware: HardwareService) {
        (self.context, self.hardware) = (context, hardware)
    }

    /// Sends each change of the lights to the watchers, until the task is cancelled.
    func run() async {
        var sent: (signal: Signal?, isDark: Bool) = (nil, false)
        for await _ in changes.values() {
            let now = MonotonicClock.now()
            let watchers = update { state in
                state.watchers = state.watchers.filter { $0.value > now }
                return Array(state.watchers.keys)
            }
            let sample = localSample(readsMemory: false)
            guard !watchers.isEmpty else {
                sent = (nil, false)
                continue
            }
            guard sent != (sample.signal, sample.isDark) else { continue }
            sent = (sample.signal, sample.isDark)
            sendSample(to: watchers)
        }
    }

    /// Answers a peer's request, and starts or renews its lease.
    func addWatcher(_ peer: NodeID, seconds: UInt8) {
        let end = MonotonicClock.now().advanced(by: .seconds(seconds))
        if seconds > 0 { update { $0.watchers[peer] = end } }
        sendSample(to: [peer])
    }

    /// Stores a peer's sample.
    func receive(_ sample: VitalsSample, from peer: NodeID) {
        let isExpected = state.withLock { state in
            if state.observerCount > 0 { state.samples[peer] = (sample, MonotonicClock.now()) }
            return state.observerCount > 0
        }
        if isExpected { changes.update { $0 &+= 1 } }
    }

    /// Asks all peers once, and returns the report.
    func report() async -> VitalsReport {
        update { $0.observerCount += 1 }
        defer { update { $0.observerCount -= 1 } }
        await collect(leaseSeconds: 0, attempts: 3)
        return builder()?.report ?? VitalsReport(nodes: [])
    }

    /// Passes a report to `send` now, after each essential change and at each renewal, until the task is cancelled.
    func stream(_ send: (VitalsReport) -> Void) async {
        update { $0.observerCount += 1 }
        defer { update { $0.observerCount -= 1 } }
        var (watched, renewedAt) = (Set(alivePeers), MonotonicClock.now())
        await collect(leaseSeconds: Self.leaseSeconds, attempts: 1)
        var sent: (essentials: VitalsBuilder.Essentials, at: Instant)?
        // The node thread publishes its state at least twice a second, so this loop needs no timer.
        for await _ in changes.values() {
            let (now, peers) = (MonotonicClock.now(), alivePeers)
            if renewedAt.duration(to: now) >= Self.renewalInterval { (watched, renewedAt) = ([], now) }
            ask(peers.filter { !watched.contains($0) }.map(\.node), leaseSeconds: Self.leaseSeconds)
            watched = Set(peers)
            if let essentials = builder(readsMemory: false)?.essentials {
                let isDue = sent.map { $0.essentials != essentials || $0.at.duration(to: now) >= Self.renewalInterval }
                if isDue != false, let builder = builder() {
                    sent = (builder.essentials, now)
                    send(builder.report)
                }
            }
            try? await Task.sleep(for: Self.minCheckInterval)
        }
    }

    /// Asks the peers for their samples, and waits until all have answered or the attempts are used up.
    private func collect(leaseSeconds: UInt8, attempts: Int) async {
        let start = MonotonicClock.now()
        var missing: [NodeID] {
            let peers = alivePeers.map(\.node)
            return state.withLock { state in peers.filter { state.samples[$0].map { $0.at < start } ?? true } }
        }
        for _ in 0..<attempts {
            ask(missing, leaseSeconds: leaseSeconds)
            let deadline = MonotonicClock.now().advanced(by: Self.replyTimeout)
            while !missing.isEmpty, MonotonicClock.now() < deadline {
                guard await sleepUnlessCancelled(.milliseconds(10)) else { return }
            }
        }
    }

    private var alivePeers: [Session] {
        guard let node = context.node.view.node else { return [] }
        return node.members.filter { $0.state == .alive && $0.id != node.session.node }.map(\.session)
    }

    private func builder(readsMemory: Bool = true) -> VitalsBuilder? {
        guard let node = context.node.view.node else { return nil }
        let oldest = MonotonicClock.now().advanced(by: .seconds(-Int(Self.leaseSeconds)))
        var samples = state.withLock { $0.samples.compactMapValues { $0.at > oldest ? $0.sample : nil } }
        samples[node.session.node] = localSample(readsMemory: readsMemory)
        return VitalsBuilder(node, samples: samples)
    }

    /// Returns this node's sample. Reading the memory costs three system calls.
    private func localSample(readsMemory: Bool = true) -> VitalsSample {
        let (node, memory) = (context.node.view.node, readsMemory ? SystemMemory.read() : nil)
        return VitalsSample(
            signal: node?.signal ?? .starting, isDark: context.telemetry.areLightsDark, version: Version.full,
            uptimeSeconds: node?.startedAt.elapsedSeconds(to: MonotonicClock.now()) ?? 0,
            hardware: hardware.latest, memory: memory.map { .init(totalBytes: $0.total, freeBytes: $0.available) })
    }

    private func ask(_ peers: [NodeID], leaseSeconds: UInt8) {
        if !peers.isEmpty { context.telemetry.send(TelemetryMessage.watch(seconds: leaseSeconds).bytes, to: peers) }
    }

    private func sendSample(to peers: [NodeID]) {
        let message = TelemetryMessage.vitals(localSample())
        context.telemetry.send(message.bytes, to: peers)
    }

    /// Changes the state, and tells the node thread whether anyone needs to hear of its changes.
    @discardableResult
    private func update<Value: Sendable>(_ change: (inout State) -> Value) -> Value {
        state.withLock { state in
            let value = change(&state)
            if state.observerCount == 0 { state.samples = [:] }
            context.telemetry.inbox.isObserved = state.observerCount > 0 || !state.watchers.isEmpty
            return value
        }
    }
}
