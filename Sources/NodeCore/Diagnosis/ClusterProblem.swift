public import Membership
public import Wire

/// What a knock at another machine came to: an attempt to connect to the TCP port with the number of the gossip port.
public enum TCPProbeResult: String, Hashable, Sendable, CaseIterable {
    /// Bramble has answered there.
    case answered
    /// Somebody listens there, and has not answered: a daemon that hangs, in whose place the kernel accepts, or one of a
    /// version that never answers.
    case accepted
    /// The machine runs, and nobody listens there.
    case refused
    /// Nobody has that address, as far as this machine can reach.
    case unreachable
    /// Nothing was heard.
    case silent
}

/// Something that is wrong between this node and others, told apart as far as that can be seen from here.
///
/// Values are equal when they are the same trouble; how often it showed, and from where, is not part of it: anyone can
/// send from a thousand addresses.
public enum ClusterProblem: Hashable, Sendable {
    /// Why datagrams of somebody can't be read.
    public enum UnreadableReason: Hashable, Sendable, CaseIterable {
        /// Sealed with a key that this node does not have.
        case otherKey
        /// Sealed with a key that this cluster has dropped.
        case droppedKey
        /// Names a key of this node and does not open with it.
        case forged
        /// Of a version that this node does not understand.
        case otherVersion
    }

    /// None of the others is heard, nor anybody else on this network: the fault is most likely here.
    case isolated
    /// Another run has proven that it has this node's ID: a card was copied, or an old copy was put back.
    case duplicateIdentity
    /// A member is dead; what a knock at its machine came to, if there was one.
    case dead(NodeID, TCPProbeResult?)
    /// A member's machine is there, and its daemon, which would answer, does not: it hangs.
    case hung(NodeID)
    /// A member's machine is reached by TCP, and its datagrams do not arrive: something between the two blocks UDP. Unless
    /// its daemon has answered, that may hang as well, for the kernel accepts in its place.
    case udpBlocked(NodeID, hasAnswered: Bool)
    /// The way to or from a member that lives is not well.
    case pathFault(NodeID, PathFault)
    /// A node with this cluster's key is heard, and never answers: what is sent from here does not arrive.
    case unanswered
    /// One of this cluster's nodes seals with a key that this node does not have, or, if that is so, with one that the
    /// cluster has dropped: a change of keys has parted the two.
    case keyMismatch(NodeID, isDropped: Bool)
    /// A node with this cluster's key speaks a version of the protocol that this one does not; whether a later one.
    case versionMismatch(NodeID, isNewer: Bool)
    /// A node serves another version of the site than the others; whether it is this one.
    case releaseMismatch(NodeID, isOwn: Bool)
    /// Somebody sends what can't be read.
    case unreadable(UnreadableReason)

    /// A short name in the style of metrics labels.
    public var name: String {
        switch self {
        case .isolated: "isolated"
        case .duplicateIdentity: "duplicate_identity"
        case .dead: "member_dead"
        case .hung: "member_hung"
        case .udpBlocked: "udp_blocked"
        case .pathFault(_, .narrow): "mtu"
        case .pathFault, .unanswered: "one_way"
        case .keyMismatch: "key_changed"
        case .releaseMismatch: "other_site"
        case .unreadable(.otherKey): "other_key"
        case .unreadable(.droppedKey): "dropped_key"
        case .unreadable(.forged): "forged"
        case .versionMismatch, .unreadable(.otherVersion): "other_version"
        }
    }

    /// Whether a member that lives is heard and does not hear, or the other way round.
    var isOneWay: Bool {
        switch self {
        case .pathFault(_, .unheard), .pathFault(_, .unhearing): true
        default: false
        }
    }

    /// Whether a node with this cluster's key is of another version.
    var isVersionMismatch: Bool { if case .versionMismatch = self { true } else { false } }

    /// Whether somebody is heard, and what is missing is a key.
    var indicatesUnknownKey: Bool {
        switch self {
        case .unreadable(.otherKey), .unreadable(.forged), .keyMismatch(_, isDropped: false): true
        default: false
        }
    }

    /// The trouble itself, without what a knock told of it.
    var ignoringProbeResult: ClusterProblem {
        switch self {
        case .dead(let node, _), .hung(let node), .udpBlocked(let node, _): .dead(node, nil)
        default: self
        }
    }

    /// Whether UDP seems to be blocked.
    var isUDPBlocked: Bool { if case .udpBlocked = self { true } else { false } }

    /// The member that it is about, if it is about one.
    public var node: NodeID? {
        switch self {
        case .dead(let node, _), .hung(let node), .udpBlocked(let node, _), .pathFault(let node, _),
            .keyMismatch(let node, _),
            .versionMismatch(let node, _), .releaseMismatch(let node, _):
            node
        case .isolated, .duplicateIdentity, .unanswered, .unreadable: nil
        }
    }
}

extension ClusterProblem {
    /// How loud it is. Another cluster on the same network is no fault.
    var level: Event.Level {
        switch self {
        case .unreadable(.otherKey): .info
        default: .warning
        }
    }

    /// What has happened and what to do, for people. `name` names the member that it is about.
    public func text(naming name: String = "", by evidence: Evidence = Evidence()) -> String {
        let advice = advice(naming: name)
        return summary(naming: name, by: evidence) + (advice.isEmpty ? "" : ". " + advice)
    }

    /// What has happened. `name` names the member that it is about.
    func summary(naming name: String = "", by evidence: Evidence = Evidence()) -> String {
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
        case .pathFault(_, .unheard):
            "member \(name) doesn't receive what this node sends, though its own messages arrive here"
        case .pathFault(_, .unhearing):
            "the other nodes reach member \(name), but its messages don't arrive here"
        case .pathFault(_, .narrow):
            "small messages reach member \(name), but large ones don't: a link in between can't carry packets as large "
                + "as its MTU says"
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
    private func advice(naming name: String) -> String {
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
        case .pathFault(_, .unheard), .unanswered: "Check the firewall there, and the switches in between"
        case .pathFault(_, .unhearing): "Check the firewall on this node, and the switches in between"
        case .pathFault(_, .narrow):
            "On both nodes, set the MTU of the interface to what the network between them can carry"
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
    /// Of what a trouble was concluded.
    public struct Evidence: Hashable, Sendable {
        /// How many addresses are told.
        static let maxSources = 4

        /// How many datagrams; 0 where it was not concluded from datagrams.
        public var count: UInt64 = 0
        /// Where they came from: at most four addresses, the one with most first. Nothing proves them.
        public var sources: [IPAddress] = []

        /// None.
        public init(count: UInt64 = 0, sources: [IPAddress] = []) {
            self.count = count
            self.sources = sources
        }

        mutating func add(_ count: UInt64, from source: IPAddress) {
            self.count &+= count
            if sources.count < Self.maxSources, !sources.contains(source) { sources.append(source) }
        }

        private var sourceList: String { sources.map(\.description).joined(separator: ", ") }

        fileprivate var locationPhrase: String { sources.isEmpty ? "" : " at \(sourceList)" }

        fileprivate var datagramsPhrase: String {
            (count == 1 ? "1 datagram" : count == 0 ? "datagrams" : "\(count) datagrams")
                + (sources.isEmpty ? "" : " from \(sourceList)") + (count == 1 ? " was" : " were")
        }
    }
}
