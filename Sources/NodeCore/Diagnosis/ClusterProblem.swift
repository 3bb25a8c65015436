public import Membership
public import Wire

/// What a knock at another machine came to: an attempt to connect to the TCP port with the number of the gossip port.
public enum Knock: String, Hashable, Sendable, CaseIterable {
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
public enum Trouble: Hashable, Sendable {
    /// Why datagrams of somebody can't be read.
    public enum Unreadable: Hashable, Sendable, CaseIterable {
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
    case duplicate
    /// A member is dead; what a knock at its machine came to, if there was one.
    case dead(NodeID, Knock?)
    /// A member's machine is there, and its daemon, which would answer, does not: it hangs.
    case hung(NodeID)
    /// A member's machine is reached by TCP, and its datagrams do not arrive: something between the two blocks UDP. Unless
    /// its daemon has answered, that may hang as well, for the kernel accepts in its place.
    case blocked(NodeID, hasAnswered: Bool)
    /// The way to or from a member that lives is not well.
    case way(NodeID, WayFault)
    /// A node with this cluster's key is heard, and never answers: what is sent from here does not arrive.
    case unanswered
    /// One of this cluster's nodes seals with a key that this node does not have, or, if that is so, with one that the
    /// cluster has dropped: a change of keys has parted the two.
    case parted(NodeID, isDropped: Bool)
    /// A node with this cluster's key speaks a version of the protocol that this one does not; whether a later one.
    case version(NodeID, isNewer: Bool)
    /// A node serves another version of the site than the others; whether it is this one.
    case site(NodeID, isOwn: Bool)
    /// Somebody sends what can't be read.
    case unreadable(Unreadable)

    /// A short name in the style of metrics labels.
    public var name: String {
        switch self {
        case .isolated: "isolated"
        case .duplicate: "duplicate_identity"
        case .dead: "member_dead"
        case .hung: "member_hung"
        case .blocked: "udp_blocked"
        case .way(_, .narrow): "mtu"
        case .way, .unanswered: "one_way"
        case .parted: "key_changed"
        case .site: "other_site"
        case .unreadable(.otherKey): "other_key"
        case .unreadable(.droppedKey): "dropped_key"
        case .unreadable(.forged): "forged"
        case .version, .unreadable(.otherVersion): "other_version"
        }
    }

    /// Whether a member that lives is heard and does not hear, or the other way round.
    var isOneWay: Bool {
        switch self {
        case .way(_, .unheard), .way(_, .unhearing): true
        default: false
        }
    }

    /// Whether a node with this cluster's key is of another version.
    var isOfOtherVersion: Bool { if case .version = self { true } else { false } }

    /// Whether somebody is heard, and what is missing is a key.
    var isOfOtherKey: Bool {
        switch self {
        case .unreadable(.otherKey), .unreadable(.forged), .parted(_, isDropped: false): true
        default: false
        }
    }

    /// The trouble itself, without what a knock told of it.
    var subject: Trouble {
        switch self {
        case .dead(let node, _), .hung(let node), .blocked(let node, _): .dead(node, nil)
        default: self
        }
    }

    /// Whether UDP seems to be blocked.
    var isBlocked: Bool { if case .blocked = self { true } else { false } }

    /// The member that it is about, if it is about one.
    public var node: NodeID? {
        switch self {
        case .dead(let node, _), .hung(let node), .blocked(let node, _), .way(let node, _), .parted(let node, _),
            .version(let node, _), .site(let node, _):
            node
        case .isolated, .duplicate, .unanswered, .unreadable: nil
        }
    }
}

extension Trouble {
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
        return fact(naming: name, by: evidence) + (advice.isEmpty ? "" : ". " + advice)
    }

    /// What has happened. `name` names the member that it is about.
    func fact(naming name: String = "", by evidence: Evidence = Evidence()) -> String {
        switch self {
        case .isolated: "this node can't reach any other node, and not the router either"
        case .duplicate:
            "another node\(evidence.place) has the same identity as this one: a card was copied, or an old copy was "
                + "put back"
        case .dead(_, .refused): "member \(name) doesn't answer: its machine is on, but bramble isn't running there"
        case .dead(_, .unreachable):
            "member \(name) doesn't answer: its machine is off, unplugged or on another network"
        case .dead(_, .accepted), .dead(_, .answered):
            "this node can't read what member \(name) sends, though bramble is running there"
        case .dead: "member \(name) doesn't answer"
        case .hung: "member \(name) hangs: its machine answers, but bramble doesn't"
        case .blocked(_, hasAnswered: true):
            "member \(name) answers over TCP, but nothing arrives from it over UDP: something in between blocks UDP"
        case .blocked(_, hasAnswered: false):
            "member \(name) can be reached over TCP, but nothing arrives from it over UDP: something in between blocks "
                + "UDP, or bramble hangs there"
        case .way(_, .unheard):
            "member \(name) doesn't receive what this node sends, though its own messages arrive here"
        case .way(_, .unhearing):
            "the other nodes reach member \(name), but its messages don't arrive here"
        case .way(_, .narrow):
            "small messages reach member \(name), but large ones don't: a link in between can't carry packets as large "
                + "as its MTU says"
        case .unanswered:
            "a node\(evidence.place) has this cluster's key but never answers: what this node sends doesn't arrive "
                + "there"
        case .version(_, let isNewer):
            "node \(name) uses \(isNewer ? "a newer" : "an older") version of the protocol, which this node doesn't "
                + "understand"
        case .site(_, isOwn: true): "this node serves a different version of your site than the other nodes"
        case .site(_, isOwn: false): "member \(name) serves a different version of your site than the other nodes"
        case .unreadable(.otherKey):
            "\(evidence.datagrams) encrypted with a key that this node doesn't have: another cluster is on this "
                + "network, or a node has the wrong key"
        case .parted(_, isDropped: true):
            "member \(name)\(evidence.place) uses an old key that this cluster has dropped: it was away while the key "
                + "was changed"
        case .parted(_, isDropped: false): "member \(name)\(evidence.place) uses a key that this node doesn't have"
        case .unreadable(.droppedKey): "\(evidence.datagrams) encrypted with an old key that this cluster has dropped"
        case .unreadable(.forged):
            "\(evidence.datagrams) forged, or damaged on the way: marked with this cluster's key, but not encrypted "
                + "with it"
        case .unreadable(.otherVersion):
            "\(evidence.datagrams) sent by a version of Bramble that this node doesn't understand, probably a newer one"
        }
    }

    /// What still works and what to do: whole sentences, the last without its full stop.
    private func advice(naming name: String) -> String {
        switch self {
        case .isolated:
            "This node still serves the site to everyone who can reach it. Check its network cable, its switch port or "
                + "its Wi-Fi"
        case .duplicate:
            "You don't have to do anything: the node whose card has started fewer times takes a new identity, and "
                + "nothing is lost"
        case .dead(_, .refused): "To see why, run `journalctl -u bramble` there"
        case .dead: ""
        case .hung:
            "systemd restarts bramble there within a minute. If it doesn't, run `sudo systemctl restart bramble` there"
        case .blocked(_, hasAnswered: true): Self.openPort
        case .blocked(_, hasAnswered: false): Self.openPort + ". If it's already open, restart bramble there"
        case .way(_, .unheard), .unanswered: "Check the firewall there, and the switches in between"
        case .way(_, .unhearing): "Check the firewall on this node, and the switches in between"
        case .way(_, .narrow): "On both nodes, set the MTU of the interface to what the network between them can carry"
        case .version(_, let isNewer): "Update bramble \(isNewer ? "on this node" : "there")"
        case .site:
            "A node with an older version of bramble doesn't get the site from the others: update it"
        case .unreadable(.otherKey): "To find out which, run `bramble key fingerprint` on both nodes"
        case .parted(_, isDropped: true): "To let it back in, \(Self.copyKeyThere)"
        case .parted(_, isDropped: false):
            "If the cluster's key was changed while this node was away, run `sudo bramble key show` there, put the "
                + "line that it prints into [cluster] in bramble.toml here, and restart bramble here. If \(name) was "
                + "moved to another cluster, you don't have to do anything"
        case .unreadable(.droppedKey): "If this comes from a node of this cluster, \(Self.copyKeyThere)"
        case .unreadable(.forged): "This node ignores such datagrams"
        case .unreadable(.otherVersion): "Install the same version on all nodes"
        }
    }

    private static let openPort = "Open the UDP port ([cluster] port) in firewalls and between Wi-Fi clients"
    private static let copyKeyThere =
        "run `sudo bramble key show` here, put the line that it prints into [cluster] in bramble.toml there, and "
        + "restart bramble there"
}

extension Trouble {
    /// Of what a trouble was concluded.
    public struct Evidence: Hashable, Sendable {
        /// How many addresses are told.
        static let mostSources = 4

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
            if sources.count < Self.mostSources, !sources.contains(source) { sources.append(source) }
        }

        private var places: String { sources.map(\.description).joined(separator: ", ") }

        fileprivate var place: String { sources.isEmpty ? "" : " at \(places)" }

        fileprivate var datagrams: String {
            (count == 1 ? "1 datagram" : count == 0 ? "datagrams" : "\(count) datagrams")
                + (sources.isEmpty ? "" : " from \(places)") + (count == 1 ? " was" : " were")
        }
    }
}
