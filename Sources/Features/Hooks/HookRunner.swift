internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Runs the user's hooks on a dedicated thread without capabilities or real-time priority. The node thread only
/// enqueues calls.
///
/// At shutdown, pending hooks still run, each within its deadline, so that a leader's last hook reports the end of its
/// leadership.
final class HookRunner: Job, NodeObserver {
    private let settings: Mutex<HookSettings>
    private let results = Mutex(HookStats())
    private let nodeName: String
    private let logger: Logger
    private let dropPrivileges: @Sendable () -> SystemError?
    private let inbox = Mutex<[(call: HookCall, nodeID: String)]>([])
    private let thread = JobThread(name: "bramble-hooks")

    /// Bounds the inbox in case the thread is stuck. Normally it holds at most one call per address.
    private static let maxPendingCalls = 1024

    /// `dropPrivileges` runs on the hook thread and returns nil on success. Tests replace it.
    init(
        _ hooks: HookSettings, nodeName: String, logger: Logger,
        dropPrivileges: @escaping @Sendable () -> SystemError? = { Capabilities.dropAll() }
    ) {
        (self.nodeName, self.logger, self.dropPrivileges) = (nodeName, logger, dropPrivileges)
        settings = Mutex(hooks)
        if Self.hasCommand(hooks) { thread.enable() }
    }

    /// Hooks keep running while the web server drains.
    var stopStage: StopStage { .afterWebServer }
    var stats: HookStats { results.withLock { $0 } }
    private var hooks: HookSettings { settings.withLock { $0 } }

    private static func hasCommand(_ hooks: HookSettings) -> Bool {
        HookKind.allCases.contains { !$0.command(in: hooks).isEmpty }
    }

    func nodeWillApply(_ configuration: Configuration) { update(configuration.hooks) }

    /// Uses these settings for the hooks that start from now on. The status forgets the last result of a changed
    /// command. Never blocks.
    func update(_ new: HookSettings) {
        let before = settings.withLock { hooks in
            defer { hooks = new }
            return hooks
        }
        let changed = HookKind.allCases.filter { $0.command(in: new) != $0.command(in: before) }
        guard !changed.isEmpty else { return }
        results.withLock { for kind in changed { $0.lastResults[kind] = nil } }
        thread.enable()
    }

    /// Enqueues the hook for this event, if there is one. Never blocks.
    func node(_ nodeID: NodeID, didLog event: Event) {
        guard case .transition(let address, let from, let to, let reason) = event,
            let call = HookCall(address.ip, from: from, to: to, reason), !call.kind.command(in: hooks).isEmpty
        else { return }
        inbox.withLock {
            if $0.count == Self.maxPendingCalls { $0.removeFirst() }
            $0.append((call, "\(nodeID)"))
        }
        thread.wake()
    }

    func run() async throws { try await thread.run { try self.threadMain(wakeUp: $0) } }

    private func threadMain(wakeUp: EventFD) throws {
        let privilegeError = dropPrivileges()
        if let privilegeError, Self.hasCommand(hooks) {
            logger.error("hooks don't run, because they would have bramble's privileges: \(privilegeError)")
        }
        var supervisor = try HookSupervisor(wakeUp: wakeUp)
        while true {
            wakeUp.clear()
            let isStopping = thread.isStopping
            let calls = inbox.withLock { exchange(&$0, with: []) }
            for pending in calls { supervisor.queue.add(pending.call) }
            if let last = calls.last { supervisor.nodeID = last.nodeID }
            let superseded = supervisor.queue.supersededCount
            results.withLock { $0.supersededCount = superseded }
            startPending(&supervisor, unless: privilegeError)
            if isStopping, supervisor.queue.isEmpty { return }
            try supervisor.wait()
            pollRunning(&supervisor)
        }
    }

    /// Starts every hook that may run now. If privileges couldn't be dropped, reports each as not started instead.
    private func startPending(_ supervisor: inout HookSupervisor, unless privilegeError: SystemError?) {
        while let call = supervisor.queue.next() {
            let (now, hooks) = (MonotonicClock.now(), self.hooks)
            // The hook was removed from the settings while it waited.
            guard !call.kind.command(in: hooks).isEmpty else {
                supervisor.queue.markFinished(call.address)
                continue
            }
            let environment = call.environment(nodeName: nodeName, nodeID: supervisor.nodeID)
            if let privilegeError {
                supervisor.queue.markFinished(call.address)
                let reason = "it would have bramble's privileges: \(privilegeError)"
                report(HookResult(call: call, outcome: .notStarted(reason), duration: .zero, endedAt: now), of: hooks)
                continue
            }
            do throws(SystemError) {
                let child = try ChildProcess(call.kind.command(in: hooks), environment: environment)
                supervisor.add(RunningHook(call, child, settings: hooks, at: now))
            } catch {
                supervisor.queue.markFinished(call.address)
                report(HookResult(call: call, outcome: .init(error), duration: .zero, endedAt: now), of: hooks)
            }
        }
    }

    /// Logs the output of running hooks, enforces their deadlines and reports those that have exited.
    private func pollRunning(_ supervisor: inout HookSupervisor) {
        let now = MonotonicClock.now()
        for index in supervisor.runningHooks.indices.reversed() {
            logOutput(supervisor.runningHooks[index].readLines(), of: supervisor.runningHooks[index].call)
            supervisor.runningHooks[index].enforceDeadline(at: now)
            guard let outcome = supervisor.runningHooks[index].outcome() else { continue }
            logOutput(supervisor.runningHooks[index].readRemainingLines(), of: supervisor.runningHooks[index].call)
            let run = supervisor.remove(index)
            report(
                HookResult(
                    call: run.call, outcome: outcome, duration: run.startedAt.duration(to: now), endedAt: now),
                of: run.settings)
        }
    }

    private func logOutput(_ lines: [String], of call: HookCall) {
        for line in lines { logger.info("hook \(call.kind.key) for \(call.address) says: \(line)") }
    }

    /// Logs the result of a hook that started with `settings`, and records it for the status unless the command has
    /// changed since.
    private func report(_ result: HookResult, of settings: HookSettings) {
        let command = result.call.kind.command(in: settings)
        if command == result.call.kind.command(in: hooks) { results.withLock { $0.record(result) } }
        let text = result.message(command: command, timeout: settings.timeout)
        if result.outcome == .succeeded { logger.info("\(text)") } else { logger.warning("\(text)") }
    }
}
