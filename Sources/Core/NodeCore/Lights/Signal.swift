/// The node state that the status lights show. Cases are in priority order, and the first that applies is shown.
///
/// Operator requests and updates come first, then cluster-wide faults (causes before consequences), local faults,
/// intended or transient states, and healthy states. Fixing one fault reveals the next.
public enum Signal: Int, CaseIterable, Comparable, Sendable {
    /// An operator asked this node to identify itself. Lasts for the requested time.
    case identify
    /// The button is held, and its release switches the machine off.
    case buttonHeld
    /// The button had no effect. Lasts for a few seconds.
    case buttonRefused
    /// The button was pressed, and the node waits for a press on another node.
    case buttonPressed
    /// The node installs or tries a new system. It hides faults, which are normal while a node restarts and would
    /// invite a power cycle.
    case updating
    /// Another running machine has this node's ID. It is the first fault because it causes the others.
    case duplicateIdentity
    /// UDP is blocked: a member is reachable over TCP only. Both nodes then become leader, and each reports an address
    /// conflict with the other.
    case udpBlocked
    /// A host outside the cluster uses the floating address.
    case addressConflict
    /// Split brain: another node keeps holding an address that this node holds.
    case splitBrain
    /// This node cannot serve the site. Not shown during startup, when that is normal.
    case cannotServe
    /// No known member is reachable. This node's own cable, switch port or Wi-Fi is the likely cause.
    case isolated
    /// Datagrams to and from a member pass in one direction only.
    case oneWay
    /// The pairing window is open for nodes without a key.
    case pairing
    /// This node requests admission to a cluster, because pairing ended without another node or in a provisional group.
    case awaitingAdmission
    /// Another node uses an unsupported protocol version.
    case otherVersion
    /// No peer is present, and datagrams arrive that this node's keys do not open.
    case otherKey
    /// The path MTU to a member is too small: small datagrams arrive, but large ones do not.
    case smallMTU
    /// Serving, but a condition of this node or of the whole cluster needs an operator.
    case needsAttention
    /// Drained by an operator, or about to stop.
    case draining
    /// The daemon has started and is not ready to serve.
    case starting
    /// Serving; still discovering its peers after startup.
    case joining
    /// Serving; no other node has ever been seen, so this node is its own leader.
    case alone
    /// Like `leader`, but the cluster is degraded: a peer is dead or lacks the release that this node serves.
    case degradedLeader
    /// Serving, and holds a floating address.
    case leader
    /// Like `member`, but the cluster is degraded: a peer is dead or lacks the release that this node serves.
    case degradedMember
    /// Serving, a member, and ready to take over.
    case member

    /// Whether `left` takes priority over `right` when both apply.
    public static func < (left: Signal, right: Signal) -> Bool { left.rawValue < right.rawValue }

    /// The highest-priority signal that applies, or `starting` if none does.
    public static func first(where applies: (Signal) -> Bool) -> Signal { allCases.first(where: applies) ?? .starting }
}

/// A value, such as a blink pattern, for each of the three status LEDs in the default wiring.
public struct StatusLEDs<Value: Hashable & Sendable>: Hashable, Sendable {
    /// The light for this node's state.
    public var green: Value
    /// The light for the cluster's state.
    public var yellow: Value
    /// The light for faults.
    public var red: Value

    /// Creates the three values.
    public init(green: Value, yellow: Value, red: Value) {
        self.green = green
        self.yellow = yellow
        self.red = red
    }
}
