internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Runs the user's hooks on a dedicated thread without capabilities or real-time priority. The node thread only
/// enqueues calls.
///
/// At shutdown, pending hooks still run, each within its deadline, so that a leader's last hook reports the end of its
/// leadership.
final class HookRunner: ThreadService {
    private struct PendingCalls {
        var calls: [(call: HookCall, nodeID: String)] = []
        var isStopping = false
    }

    private let settings: Mutex<Configuration.Hooks>
    private let nodeName: String
    private let daemonState: DaemonState
    private let logger: Logger
    private let dropPrivileges: @Sendable () -> SystemError?
    private let inbox = Mutex(PendingCalls())
    private let wakeUp: EventFD

    /// Bounds the inbox in case the thread is stuck. Normally it holds at most one call per address.
    private static let maxPendingCalls = 1024

    /// `dropPrivileges` runs on the hook thread and returns nil on success. Tests replace it.
    init(
        _ hooks: Configuration.Hooks, nodeName: String, daemonState: DaemonState, logger: Logger,
        dropPrivileges: @escaping @Sendable () -> SystemError? = { Capabilities.dropAll() }
    ) throws(SystemError) {
        self.dropPrivileges = dropPrivileges
        settings = Mutex(hooks)
        self.nodeName = nodeName
        self.daemonState = daemonState
        self.logger = logger
        wakeUp = try EventFD()
    }

    private var hooks: Configuration.Hooks { settings.withLock { $0 } }

    /// Uses these settings for the hooks that start from now on. The status forgets the last result of a changed
    /// command. Never blocks.
    func update(_ new: Configuration.Hooks) {
        let before = settings.withLock { hooks in
            defer { hooks = new }
            return hooks
        }
        let changed = HookKind.allCases.filter { $0.command(in: new) != $0.command(in: before) }
        guard !changed.isEmpty else { return }
        daemonState.update { for kind in changed { $0.hooks.lastResults[kind] = nil } }
    }

    /// Enqueues the hook for this event, if there is one. Never blocks.
    func enqueueHook(_ event: Event, on nodeID: NodeID) {
        guard case .transition(let address, let from, let to, let reason) = event,
            let call = HookCall(address.ip, from: from, to: to, reason), !call.kind.command(in: hooks).isEmpty
        else { return }
        inbox.withLock {
            if $0.calls.count == Self.maxPendingCalls { $0.calls.removeFirst() }
            $0.calls.append((call, "\(nodeID)"))
        }
        wakeUp.signal()
    }

    let threadName = "bramble-hooks"

    func requestStop() {
        inbox.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    func threadMain() {
        let privilegeError = dropPrivileges()
        if let privilegeError, HookKind.allCases.contains(where: { !$0.command(in: hooks).isEmpty }) {
            logger.error("hooks don't run, because they would have bramble's privileges: \(privilegeError)")
        }
        do {
            var supervisor = try HookSupervisor(wakeUp: wakeUp)
            while true {
                let (calls, isStopping) = takePendingCalls()
                for pending in calls { supervisor.queue.add(pending.call) }
                if let last = calls.last { supervisor.nodeID = last.nodeID }
                let superseded = supervisor.queue.supersededCount
                daemonState.update { $0.hooks.supersededCount = superseded }
                startPending(&supervisor, unless: privilegeError)
                if isStopping, supervisor.queue.isEmpty { return }
                try supervisor.wait()
                pollRunning(&supervisor)
            }
        } catch {
            daemonState.reportFault("hooks no longer run: \(error)", to: logger)
        }
    }

    private func takePendingCalls() -> ([(call: HookCall, nodeID: String)], isStopping: Bool) {
        wakeUp.clear()
        return inbox.withLock { inbox in
            defer { inbox.calls = [] }
            return (inbox.calls, inbox.isStopping)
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
    private func report(_ result: HookResult, of settings: Configuration.Hooks) {
        let command = result.call.kind.command(in: settings)
        if command == result.call.kind.command(in: hooks) { daemonState.update { $0.hooks.record(result) } }
        let text = result.message(command: command, timeout: settings.timeout)
        if result.outcome == .succeeded { logger.info("\(text)") } else { logger.warning("\(text)") }
    }
}
