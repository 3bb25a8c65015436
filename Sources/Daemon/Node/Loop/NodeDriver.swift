internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Executes the node's actions and publishes its state.
protocol ActionExecutor: AnyObject {
    func execute(_ action: Action, at now: Instant)
    func publishState(at now: Instant)
}

/// Owns the `Node` state machine, and has the actions that it returns executed in order.
///
/// Executing an action can call any component of `NodeLoop`, including the caller of `perform`. So never call `perform`
/// from a closure that has `inout` access to the node or to a component's property: overlapping access traps.
final class NodeDriver {
    var node: Node
    /// The settings in force on the node thread. They change at run time, so read them here instead of keeping a copy.
    var configuration: Configuration
    /// Weak, because the executor owns the driver.
    weak var executor: (any ActionExecutor)?
    private var actionQueue = ActionQueue()

    init(_ node: Node, _ configuration: Configuration) { (self.node, self.configuration) = (node, configuration) }

    var floatingAddresses: [FloatingAddress] { node.floatingAddresses }

    func isFloating(_ ip: IPAddress) -> Bool { floatingAddresses.contains { $0.ip == ip } }

    /// Gives access to the node without copying it, for calls made on every loop iteration (hundreds per second). A
    /// non-mutating call on a class property copies the value, which for `Node` means dozens of retains and releases;
    /// `inout` avoids that.
    func withNode<Value>(_ body: (inout Node) -> Value) -> Value { body(&node) }

    /// Executes the node's actions in order, followed by any that they cause. A reentrant call only enqueues its
    /// actions and returns.
    func perform(_ actions: [Action]) {
        guard actionQueue.enqueue(actions) else { return }
        var needsPublish = false
        while let action = actionQueue.dequeue() {
            executor?.execute(action, at: MonotonicClock.now())
            if action.requiresPublish { needsPublish = true }
        }
        if needsPublish { publishState(at: MonotonicClock.now()) }
    }

    /// Publishes the node's state to the other threads.
    func publishState(at now: Instant) { executor?.publishState(at: now) }
}

extension Action {
    /// Whether the node's state is published right after this action. Routine actions wait for the periodic publish.
    fileprivate var requiresPublish: Bool {
        switch self {
        case .send, .sendFrom, .advertise, .claim, .probeLiveness, .probeTCP, .setUpstreams, .receiveTelemetry,
            .divertConnections, .tickle, .addTicketKey:
            false
        default: true
        }
    }
}
