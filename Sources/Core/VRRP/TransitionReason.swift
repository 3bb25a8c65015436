public import Wire

/// The VRRP states (RFC 9568 §6.3). User-facing text calls the `active` node the leader.
public enum RouterState: String, Hashable, Sendable {
    /// Does not take part in the election.
    case initialize
    /// Monitors the Active node, ready to take over.
    case backup
    /// Holds the addresses.
    case active
}

/// Why a virtual router went from one state to another.
public enum TransitionReason: Hashable, Sendable, CustomStringConvertible {
    /// The router was started.
    case started
    /// The router was started because an operator put the node back into service.
    case resumed
    /// The router was started as the address owner (priority 255).
    case ownsAddresses
    /// The Active_Down timer expired, and no liveness probe was answered.
    case activeSilent
    /// The Active_Down timer expired, although the Active node's kernel answered a liveness probe.
    case activeHung
    /// The Active node resigned, and no Backup with a shorter skew took over first.
    case activeResigned
    /// The Active node's process has exited.
    case activeExited
    /// The Active node handed over to this node.
    case tookOver
    /// This node handed over to another.
    case handedOver
    /// An advertisement with a higher priority was heard while Active.
    case higherPriority(UInt8)
    /// An advertisement with the same priority and a higher tie-breaker was heard while Active.
    case higherTieBreaker
    /// This node stalled for this long while Active, so its peers have probably replaced it.
    case stalled(Duration)
    /// The node is stopping.
    case stopping
    /// The node is being drained.
    case draining
    /// The node can't serve the site.
    case cannotServe
    /// The node's link is down.
    case linkDown
    /// A host outside the cluster uses the address.
    case addressConflict
    /// Another running node has the same node ID, so this node gives up its identity.
    case duplicateIdentity
    /// The DHCP lease of the address ended.
    case leaseEnded
    /// The address was added to the settings, removed from them, or grouped with other addresses.
    case reconfigured

    /// A human-readable explanation.
    public var description: String {
        switch self {
        case .started: "started"
        case .resumed: "a person has put this node back into service"
        case .ownsAddresses: "the addresses are this node's own"
        case .activeSilent: "nothing was heard from the leader"
        case .activeHung: "nothing was heard from the leader, whose machine still answers"
        case .activeResigned: "the leader resigned"
        case .activeExited: "the leader's process has ended"
        case .tookOver: "the leader handed over to this node"
        case .handedOver: "this node handed over to another"
        case .higherPriority(let priority): "another leader has priority \(priority), which is higher"
        case .higherTieBreaker: "another leader has the same priority and a higher identity"
        case .stalled(let duration):
            "this node did nothing for \(duration.wholeNanoseconds / 1_000_000) ms, so another may lead by now"
        case .stopping: "this node is stopping"
        case .draining: "this node is being drained"
        case .cannotServe: "this node can't serve the site"
        case .linkDown: "this node's link is down"
        case .addressConflict: "a stranger on this network has the address"
        case .duplicateIdentity: "this node gives up its identity, which another has too"
        case .leaseEnded: "the DHCP server's lease of the address has ended"
        case .reconfigured: "the [floating] settings have changed"
        }
    }
}

/// Why an advertisement was ignored.
public enum IgnoreReason: Hashable, Sendable, CustomStringConvertible {
    /// This virtual router is not running.
    case notRunning
    /// The advertisement is for another virtual router ID.
    case otherRouter(UInt8)
    /// The advertisement has our virtual router ID but the other address family.
    case otherFamily
    /// The advertisement has our own tie-breaker: an echo, or a second machine with our identity.
    case ownEcho
    /// This node is the address owner (priority 255), which ignores all advertisements (RFC 9568 §7.1).
    case addressOwner
    /// The sender has just handed over to this node and has not released the addresses yet.
    case predecessor
    /// A resignation from a node that is not the Active one, such as a node that was replaced during a stall.
    case notActive
    /// The sender's priority is lower and preemption is on, so the Active_Down timer keeps running.
    case lowerPriority

    /// A short, human-readable explanation.
    public var description: String {
        switch self {
        case .notRunning: "not running"
        case .otherRouter(let id): "virtual router \(id) is not ours"
        case .otherFamily: "another IP version than ours"
        case .ownEcho: "our own identity"
        case .addressOwner: "the addresses are our own"
        case .predecessor: "of the node that just handed over"
        case .notActive: "of a node that resigns, but was not Active"
        case .lowerPriority: "lower priority than ours, and we preempt"
        }
    }
}

/// A difference between an advertisement and the local configuration. The advertisement is processed anyway, because
/// discarding it would make two nodes Active.
public enum AdvertisementMismatch: Hashable, Sendable, CustomStringConvertible {
    /// The Active node advertises at this interval, in centiseconds. Our timers use its interval, not ours.
    case interval(UInt16)
    /// The Active node holds these addresses.
    case addresses([IPAddress])

    /// A human-readable explanation.
    public var description: String {
        switch self {
        case .interval(let centiseconds): "the leader advertises every \(Int(centiseconds) * 10) ms, unlike this node"
        case .addresses(let list):
            "another node has other floating addresses than this one: \(list.map(\.description).joined(separator: ", "))"
        }
    }
}
