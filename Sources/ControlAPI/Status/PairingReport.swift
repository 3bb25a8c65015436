public import NodeCore
internal import Settings
public import Wire

/// How it stands with nodes that have no key in common with the one that reports.
public struct PairingReport: Codable, Hashable, Sendable {
    /// A node that asks to be let in. Nothing proves its name and its address; `bramble admit` gives the key to the owner of the fingerprint alone.
    public struct JoinRequest: Codable, Hashable, Sendable {
        /// Its name.
        public var name: String
        /// Where it was heard last.
        public var address: String
        /// What `bramble admit` is given.
        public var fingerprint: String
    }

    /// `open` while nodes are gathered, `alone` if none was found, or `closed`.
    public var standing: String
    /// How many nodes have been found, this one included.
    public var found: Int
    /// For how many seconds yet nodes are gathered; nil if they are not.
    public var closesInSeconds: UInt64?
    /// What this node shows where it asks to be let in.
    public var fingerprint: String
    /// Those that ask here.
    public var asking: [JoinRequest]

    enum CodingKeys: String, CodingKey {
        case standing, found, fingerprint, asking
        case closesInSeconds = "closes_in_seconds"
    }

    /// The report of what the node knows at `now`.
    public init(_ status: PairingStatus, at now: Instant) {
        standing = status.state.rawValue
        found = status.groupSize
        closesInSeconds = status.closesAt.map { now.elapsedSeconds(to: $0) }
        fingerprint = status.fingerprint
        asking = status.awaitingAdmission.map {
            JoinRequest(name: $0.name, address: "\($0.address.ip)", fingerprint: $0.key.fingerprint)
        }
    }

    /// A line for people; nil if there is nothing to say.
    public var text: String? {
        switch standing {
        case "open":
            let others = found > 1 ? "\(found) nodes found" : "no other node found yet"
            return
                "\(others); nodes without a key can join for another "
                + "\(HumanFormat.duration(seconds: closesInSeconds ?? 0)) (`bramble pair close` ends this); "
                + "this node's fingerprint is \(fingerprint)"
        case "alone":
            return
                "no other node found; to let this node into a cluster, run `bramble admit \(fingerprint)` on a node "
                + "there"
        default: return "closed; this node's fingerprint is \(fingerprint)"
        }
    }

    /// What a person should do, as whole sentences.
    public var warnings: [String] {
        asking.map {
            "\(TerminalText.escape($0.name)) at \($0.address) wants to join this cluster, but doesn't have its key. If it's "
                + "your node and `bramble status` there shows the same fingerprint, run `sudo bramble admit "
                + "\($0.fingerprint)`."
        }
    }
}
