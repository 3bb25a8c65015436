public import Membership
public import Wire

/// The result of a TCP connection attempt to another machine's gossip port number.
public enum TCPProbeResult: String, Hashable, Sendable, CaseIterable {
    /// The Bramble daemon responded.
    case answered
    /// The connection was accepted without a response. The daemon is hung and only its kernel accepts, or its version
    /// never responds.
    case accepted
    /// The machine is up, but nothing listens on the port.
    case refused
    /// No reachable machine has the address.
    case unreachable
    /// There was no response.
    case silent
}

/// A problem between this node and others, classified as far as this node can tell.
///
/// Counts and source addresses are kept separately in `Evidence` and do not affect equality, because anyone can send
/// from a thousand addresses.
public enum ClusterProblem: Hashable, Sendable {
    /// Why a sender's datagrams cannot be read.
    public enum UnreadableReason: Hashable, Sendable, CaseIterable {
        /// Sealed with a key that this node does not have.
        case otherKey
        /// Sealed with a key that this cluster has dropped.
        case droppedKey
        /// Names one of this node's keys, but fails authentication.
        case forged
        /// Uses a protocol version that this node does not support.
        case otherVersion
    }

    /// Neither peers nor anything else on the network is reachable, so the fault is most likely local.
    case isolated
    /// Another running node has proven that it has this node's ID: an SD card was cloned or restored from an old copy.
    case duplicateIdentity
    /// A member is dead. Carries the result of probing its machine, if any.
    case dead(NodeID, TCPProbeResult?)
    /// A member's machine accepts TCP connections, but its daemon does not respond although its version would.
    case hung(NodeID)
    /// A member is reachable over TCP but its datagrams do not arrive, so something blocks UDP. If `hasAnswered` is
    /// false, the daemon may instead be hung while its kernel accepts.
    case udpBlocked(NodeID, hasAnswered: Bool)
    /// The network path to or from a live member is faulty.
    case pathFault(NodeID, PathFault)
    /// The link of a node, which may be this one, loses packets or flaps.
    case badLink(NodeID)
    /// Datagrams arrive from a node with the cluster key, but it never responds: this node's datagrams do not reach it.
    case unanswered
    /// A key change has separated a known node from this one. It seals with an unknown key or, if `isDropped`, with a
    /// key that the cluster has dropped.
    case keyMismatch(NodeID, isDropped: Bool)
    /// A node with the cluster key uses a newer or older protocol version that this node does not support.
    case versionMismatch(NodeID, isNewer: Bool)
    /// A node serves a different release than the others. `isOwn` is true if it is this node.
    case releaseMismatch(NodeID, isOwn: Bool)
    /// Datagrams arrive that cannot be read.
    case unreadable(UnreadableReason)

    /// A short name in the style of metrics labels.
    public var name: String {
        switch self {
        case .isolated: "isolated"
        case .duplicateIdentity: "duplicate_identity"
        case .dead: "member_dead"
        case .hung: "member_hung"
        case .udpBlocked: "udp_blocked"
        case .pathFault(_, .mtuTooSmall): "mtu"
        case .pathFault, .unanswered: "one_way"
        case .badLink: "bad_link"
        case .keyMismatch: "key_changed"
        case .releaseMismatch: "other_site"
        case .unreadable(.otherKey): "other_key"
        case .unreadable(.droppedKey): "dropped_key"
        case .unreadable(.forged): "forged"
        case .versionMismatch, .unreadable(.otherVersion): "other_version"
        }
    }

    /// Whether datagrams to and from a live member pass in one direction only.
    var isOneWay: Bool {
        switch self {
        case .pathFault(_, .outboundBlocked), .pathFault(_, .inboundBlocked): true
        default: false
        }
    }

    /// Whether a node with the cluster key uses an unsupported protocol version.
    var isVersionMismatch: Bool { if case .versionMismatch = self { true } else { false } }

    /// Whether datagrams arrive that this node lacks the key to open.
    var indicatesUnknownKey: Bool {
        switch self {
        case .unreadable(.otherKey), .unreadable(.forged), .keyMismatch(_, isDropped: false): true
        default: false
        }
    }

    /// The problem without its probe result, so that a refined diagnosis counts as the same problem.
    var ignoringProbeResult: ClusterProblem {
        switch self {
        case .dead(let node, _), .hung(let node), .udpBlocked(let node, _): .dead(node, nil)
        default: self
        }
    }

    /// Whether UDP seems to be blocked.
    var isUDPBlocked: Bool { if case .udpBlocked = self { true } else { false } }

    /// The affected member, if any.
    public var node: NodeID? {
        switch self {
        case .dead(let node, _), .hung(let node), .udpBlocked(let node, _), .pathFault(let node, _),
            .keyMismatch(let node, _), .badLink(let node),
            .versionMismatch(let node, _), .releaseMismatch(let node, _):
            node
        case .isolated, .duplicateIdentity, .unanswered, .unreadable: nil
        }
    }
}

extension ClusterProblem {
    /// The log level. Another cluster on the same network is not a fault.
    var level: Event.Level {
        switch self {
        case .unreadable(.otherKey): .info
        default: .warning
        }
    }

    /// The message for the operator: what happened and what to do. `name` is the affected member's name.
    public func text(memberName name: String = "", evidence: Evidence = Evidence()) -> String {
        let advice = advice(memberName: name)
        return summary(memberName: name, evidence: evidence) + (advice.isEmpty ? "" : ". " + advice)
    }

    /// The message for `unreadable(.otherKey)` on a node that requests admission, where a different key is expected.
    static func admissionText(fingerprint: String, evidence: Evidence) -> String {
        "this node waits to be admitted to the cluster\(evidence.locationPhrase). If that cluster is yours, run "
            + "`sudo bramble admit \(fingerprint)` on one of its nodes"
    }

    /// What happened, without advice. `name` is the affected member's name.
    func summary(memberName name: String = "", evidence: Evidence = Evidence()) -> String {
        switch self {
        case .isolated: "this node can't reach any other node, and not the router either"
        case .duplicateIdentity:
            "another node\(evidence.locationPhrase) has the same identity as this one: a card was copied, or an old copy was "
                + "put back"
        case .dead(_, .refused): "member \(name) doesn't answer: its machine is on, but bramble isn't running there"
        case .dead(_, .unreachable):
            "member \(name) doesn't answer: its machine is off, unplugged or on another network"
        case .dead(_, .accepted), .dead(_, .answered):
            "this node can't read what member \(name) sends, though bramble is running there"
        case .dead: "member \(name) doesn't answer"
        case .hung: "member \(name) hangs: its machine answers, but bramble doesn't"
        case .udpBlocked(_, hasAnswered: true):
            "member \(name) answers over TCP, but nothing arrives from it over UDP: something in between blocks UDP"
        case .udpBlocked(_, hasAnswered: false):
            "member \(name) can be reached over TCP, but nothing arrives from it over UDP: something in between blocks "
                + "UDP, or bramble hangs there"
        case .pathFault(_, .outboundBlocked):
            "member \(name) doesn't receive what this node sends, though its own messages arrive here"
        case .pathFault(_, .inboundBlocked):
            "the other nodes reach member \(name), but its messages don't arrive here"
        case .pathFault(_, .mtuTooSmall):
            "small messages reach member \(name), but large ones don't: a link in between can't carry packets as large "
                + "as its MTU says"
        case .badLink: "messages to and from \(name) keep getting lost"
        case .unanswered:
            "a node\(evidence.locationPhrase) has this cluster's key but never answers: what this node sends doesn't arrive "
                + "there"
        case .versionMismatch(_, let isNewer):
            "node \(name) uses \(isNewer ? "a newer" : "an older") version of the protocol, which this node doesn't "
                + "understand"
        case .releaseMismatch(_, isOwn: true): "this node serves a different version of your site than the other nodes"
        case .releaseMismatch(_, isOwn: false):
            "member \(name) serves a different version of your site than the other nodes"
        case .unreadable(.otherKey):
            "\(evidence.datagramsPhrase) encrypted with a key that this node doesn't have: another cluster is on this "
                + "network, or a node has the wrong key"
        case .keyMismatch(_, isDropped: true):
            "member \(name)\(evidence.locationPhrase) uses an old key that this cluster has dropped: it was away while the key "
                + "was changed"
        case .keyMismatch(_, isDropped: false):
            "member \(name)\(evidence.locationPhrase) uses a key that this node doesn't have"
        case .unreadable(.droppedKey):
            "\(evidence.datagramsPhrase) encrypted with an old key that this cluster has dropped"
        case .unreadable(.forged):
            "\(evidence.datagramsPhrase) forged, or damaged on the way: marked with this cluster's key, but not encrypted "
                + "with it"
        case .unreadable(.otherVersion):
            "\(evidence.datagramsPhrase) sent by a version of Bramble that this node doesn't understand, probably a newer one"
        }
    }

    /// What still works and what to do: whole sentences, the last without its full stop.
    private func advice(memberName name: String) -> String {
        switch self {
        case .isolated:
            "This node still serves the site to everyone who can reach it. Check its network cable, its switch port or "
                + "its Wi-Fi"
        case .duplicateIdentity:
            "You don't have to do anything: the node whose card has started fewer times takes a new identity, and "
                + "nothing is lost"
        case .dead(_, .refused): "To see why, run `journalctl -u bramble` there"
        case .dead: ""
        case .hung:
            "systemd restarts bramble there within a minute. If it doesn't, run `sudo systemctl restart bramble` there"
        case .udpBlocked(_, hasAnswered: true): Self.openPortAdvice
        case .udpBlocked(_, hasAnswered: false): Self.openPortAdvice + ". If it's already open, restart bramble there"
        case .pathFault(_, .outboundBlocked), .unanswered: "Check the firewall there, and the switches in between"
        case .pathFault(_, .inboundBlocked): "Check the firewall on this node, and the switches in between"
        case .pathFault(_, .mtuTooSmall):
            "On both nodes, set the MTU of the interface to what the network between them can carry"
        case .badLink:
            "Your site stays up, and \(name) gets no new visitors unless it leads. Check its cable, its switch port or "
                + "its Wi-Fi signal"
        case .versionMismatch(_, let isNewer): "Update bramble \(isNewer ? "on this node" : "there")"
        case .releaseMismatch:
            "A node with an older version of bramble doesn't get the site from the others: update it"
        case .unreadable(.otherKey): "To find out which, run `bramble key fingerprint` on both nodes"
        case .keyMismatch(_, isDropped: true): "To let it back in, \(Self.copyKeyAdvice)"
        case .keyMismatch(_, isDropped: false):
            "If the cluster's key was changed while this node was away, run `sudo bramble key show` there, put the "
                + "line that it prints into [cluster] in bramble.toml here, and restart bramble here. If \(name) was "
                + "moved to another cluster, you don't have to do anything"
        case .unreadable(.droppedKey): "If this comes from a node of this cluster, \(Self.copyKeyAdvice)"
        case .unreadable(.forged): "This node ignores such datagrams"
        case .unreadable(.otherVersion): "Install the same version on all nodes"
        }
    }

    private static let openPortAdvice = "Open the UDP port ([cluster] port) in firewalls and between Wi-Fi clients"
    private static let copyKeyAdvice =
        "run `sudo bramble key show` here, put the line that it prints into [cluster] in bramble.toml there, and "
        + "restart bramble there"
}

extension ClusterProblem {
    /// The datagrams from which a problem was diagnosed.
    public struct Evidence: Hashable, Sendable {
        /// The maximum number of source addresses reported.
        static let maxSources = 4

        /// The number of datagrams; 0 if the problem was not diagnosed from datagrams.
        public var count: UInt64 = 0
        /// Up to four unauthenticated source addresses, the most frequent first.
        public var sources: [IPAddress] = []

        /// Creates evidence, empty by default.
        public init(count: UInt64 = 0, sources: [IPAddress] = []) {
            self.count = count
            self.sources = sources
        }

        mutating func add(_ count: UInt64, from source: IPAddress) {
            self.count &+= count
            if sources.count < Self.maxSources, !sources.contains(source) { sources.append(source) }
        }

        private var sourceList: String { sources.map(\.description).joined(separator: ", ") }

        /// " at 10.0.0.2", or empty without sources.
        fileprivate var locationPhrase: String { sources.isEmpty ? "" : " at \(sourceList)" }

        /// The start of a sentence, such as "3 datagrams from 10.0.0.2 were".
        fileprivate var datagramsPhrase: String {
            (count == 1 ? "1 datagram" : count == 0 ? "datagrams" : "\(count) datagrams")
                + (sources.isEmpty ? "" : " from \(sourceList)") + (count == 1 ? " was" : " were")
        }
    }
}
