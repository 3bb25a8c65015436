/// The light patterns and the meaning of each signal. Tests check that the manual (lights.md) matches this table.
///
/// - Green is this node: steady is serving, heartbeat is leading, slow is out of service.
/// - Yellow is the cluster: steady is complete, slow is incomplete, fast is joining or updating, off is no peers.
/// - Red is a fault: steady is a node, slow is the network, fast is a duplicate (yellow then shows of what).
public enum SignalTable {
    /// The table row for one signal.
    public struct Row: Hashable, Sendable {
        /// The signal.
        public let signal: Signal
        /// The display name.
        public let name: String
        /// The patterns of the three lights.
        public let leds: StatusLEDs<BlinkPattern>
        /// The pattern of the Pi's on-board activity (ACT) LED, when it is the only light.
        public let act: BlinkPattern
        /// What the signal means, and what to do if anything.
        public let meaning: String
    }

    /// All rows, in priority order.
    public static let rows: [Row] = Signal.allCases.map(row)

    /// The row for `signal`.
    public static func row(_ signal: Signal) -> Row {
        switch signal {
        case .identify:
            makeRow(signal, "identify", .fast, .fast, .fast, act: .fast, "This is the Pi that you asked for.")
        case .buttonHeld:
            makeRow(
                signal, "button held", .off, .steady, .off, act: .flicker,
                "Let go of the button, and this Pi switches off.")
        case .buttonRefused:
            makeRow(
                signal, "button refused", .off, .fast, .fast, act: .longThreeShort,
                "The button had no effect. The log says why.")
        case .buttonPressed:
            makeRow(
                signal, "button pressed", .off, .fast, .off, act: .fastWink,
                "Waits up to 30 seconds for you to press the other Pi's button.")
        case .updating:
            makeRow(
                signal, "updating", .slow, .fast, .off, act: .longShort,
                "Installs or tries a new system. Don't unplug it. `bramble update status` shows how far it is.")
        case .duplicateIdentity:
            makeRow(
                signal, "duplicate identity", .off, .off, .fast, act: .flashes(7),
                "Another machine uses this node's identity, for example after copying a card. The one that has been started fewer times takes a new identity."
            )
        case .addressConflict:
            makeRow(
                signal, "address conflict", .steady, .steady, .fast, act: .flashes(6),
                "A device outside the cluster uses the floating address. Give it or the cluster another one.")
        case .splitBrain:
            makeRow(
                signal, "split", .steady, .slow, .fast, act: .flashes(5),
                "Some nodes can't reach each other. Check switches, Wi-Fi and firewalls between them.")
        case .cannotServe:
            makeRow(
                signal, "cannot serve", .off, .off, .steady, act: .flashes(4),
                "This node can't serve the site. `bramble status` says why.")
        case .isolated:
            makeRow(
                signal, "isolated", .steady, .off, .slow, act: .flashes(3),
                "This node can't reach any other. Either they are off, or its own cable, switch port or Wi-Fi is the problem."
            )
        case .udpBlocked:
            makeRow(
                signal, "udp blocked", .steady, .slow, .steady, act: .flashes(8),
                "Another node answers over TCP but not over UDP. Open UDP port 7373 in firewalls, and turn off client isolation on your Wi-Fi."
            )
        case .oneWay:
            makeRow(
                signal, "one way", .steady, .slow, .slow, act: .flashes(9),
                "This node and another reach each other in one direction only. Check firewalls and switches.")
        case .otherVersion:
            makeRow(
                signal, "other version", .steady, .fast, .steady, act: .flashes(10),
                "Another node runs a version of Bramble that doesn't work with this one. Install the same on all nodes."
            )
        case .otherKey:
            makeRow(
                signal, "other key", .steady, .fast, .slow, act: .flashes(11),
                "All other nodes have a different key than this one. Give them all the same key.")
        case .smallMTU:
            makeRow(
                signal, "small mtu", .steady, .steady, .slow, act: .flashes(12),
                "Large datagrams don't reach another node. Check the MTU of the interfaces on both sides.")
        case .needsAttention:
            makeRow(
                signal, "attention", .steady, .steady, .steady, act: .flashes(14),
                "Serves the site, but needs your attention, for example because of heat, undervoltage or a mistake in `bramble.toml`. `bramble status` says why."
            )
        case .draining:
            makeRow(
                signal, "draining", .slow, .steady, .off, act: .wink,
                "Out of service because you ran `bramble drain`, or about to stop.")
        case .pairing:
            makeRow(
                signal, "pairing", .slow, .slow, .off, act: .flashes(2),
                "Has no key yet, and looks for other new nodes to form a cluster with. Takes three minutes.")
        case .starting:
            makeRow(signal, "starting", .slow, .off, .off, act: .slow, "Not ready yet. Takes seconds.")
        case .awaitingAdmission:
            makeRow(
                signal, "asking", .heartbeat, .fast, .off, act: .flashes(13),
                "Serves the site alone, and asks to join a cluster. To let it in, run `bramble admit` on a member.")
        case .joining:
            makeRow(
                signal, "joining", .steady, .fast, .off, act: .long,
                "Serves the site, and is getting to know the other nodes.")
        case .alone:
            makeRow(
                signal, "alone", .heartbeat, .off, .off, act: .flashes(1),
                "Serves the site and is the leader. It has found no other node.")
        case .degradedLeader:
            makeRow(
                signal, "leader of fewer", .heartbeat, .slow, .off, act: .tripleHeartbeat,
                "Serves the site and is the leader, but another node is dead or lacks the newest release. `bramble status` says which."
            )
        case .degradedMember:
            makeRow(
                signal, "member of fewer", .steady, .slow, .off, act: .doubleWink,
                "Serves the site and could take over, but another node is dead or lacks the newest release. `bramble status` says which."
            )
        case .leader:
            makeRow(
                signal, "leader", .heartbeat, .steady, .off, act: .heartbeat,
                "Everything is fine. Serves the site, and has a floating address.")
        case .member:
            makeRow(
                signal, "member", .steady, .steady, .off, act: .steady,
                "Everything is fine. Serves the site, and could take over.")
        }
    }

    /// The table in Markdown, as printed in the manual.
    public static var markdown: String {
        let header = "| Signal | Green | Yellow | Red | ACT light alone | What it means |\n|---|---|---|---|---|---|\n"
        let noSignalRow = "| (none) | off | off | off | off | The program or the Pi is dead, or has no power. |\n"
        return header + rows.map(markdown).joined() + noSignalRow
    }

    private static func markdown(_ row: Row) -> String {
        let cells =
            [row.name]
            + [row.leds.green, row.leds.yellow, row.leds.red, row.act].map(\.name) + [row.meaning]
        return "| " + cells.joined(separator: " | ") + " |\n"
    }

    private static func makeRow(
        _ signal: Signal, _ name: String, _ green: BlinkPattern, _ yellow: BlinkPattern, _ red: BlinkPattern,
        act: BlinkPattern,
        _ meaning: String
    ) -> Row {
        Row(
            signal: signal, name: name, leds: StatusLEDs(green: green, yellow: yellow, red: red), act: act,
            meaning: meaning)
    }
}
