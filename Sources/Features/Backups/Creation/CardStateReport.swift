internal import Alerting
internal import Backups
internal import ClusterState
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Tells the owner which apps' state a new card would erase, and which it has erased.
struct CardStateReport {
    let node: NodeSnapshot

    /// The cards with state whose nodes were replaced or forgotten, and the state that has vanished from a card.
    var lost: [(node: NodeID, state: CardState)] { node.records.cardStates.filter { !isMember($0.node) } }

    /// What to know before a node's card is replaced, in full sentences; nil if no app has state there.
    func warning(for id: NodeID) -> String? {
        node.records[CardState.key(id)].map {
            "Only the card of \(TerminalText.escape($0.name)) has what \(Self.subject($0.apps)) stored there. A new "
                + "or flashed card starts without it, so make a backup first, while the old card runs."
        }
    }

    func conditions(hasNightlyBackup: Bool) -> [Condition] {
        let apps = Set(node.records.cardStates.filter { isMember($0.node) }.flatMap(\.state.apps)).sorted()
        guard !hasNightlyBackup, !apps.isEmpty else { return lost.map(loss) }
        let message =
            "The data that \(Self.subject(apps)) stored on a Pi is only on that Pi's card. It is lost if the card fails or is "
            + "replaced, even if you replace the cards one by one. Turn on the nightly backup."
        return lost.map(loss) + [Condition(.appStateUnsaved, message: message).withoutWarning]
    }

    private func loss(of id: NodeID, _ state: CardState) -> Condition {
        let (name, backups) = (TerminalText.escape(state.name), node.records[StateBackups.key(id)])
        let files = Set(state.apps.compactMap { backups?.last(of: $0)?.description }).sorted()
        let (apps, hasLeft) = (Self.subject(state.apps), state.origin == nil)
        let cause =
            hasLeft
            ? "The old card of \(name) has left the cluster, with the state that \(apps) stored there."
            : "The data that \(apps) stored on \(name) is no longer on its card. The card may be failing."
        let source =
            files.isEmpty
            ? "No nightly backup is known to have it. Restore a backup that has it"
            : "Its last copy is in \(HumanFormat.list(files)), which Bramble keeps. Restore the apps' state from there"
        return Condition(
            .appStateLost, "\(id)", name: name,
            message: "\(cause) \(source)\(hasLeft ? ", or put the old card back" : ""). "
                + "If you don't need the old state, run `sudo bramble dismiss app_state_lost`."
        ).with(\.fix.label, "See how to restore it").with(\.fix.command, "sudo bramble restore --help")
    }

    private func isMember(_ id: NodeID) -> Bool { node.knownMembers.contains { $0.id == id && !$0.info.isForgotten } }

    private static func subject(_ apps: [String]) -> String {
        "the \(apps.count == 1 ? "app" : "apps") \(HumanFormat.list(apps))"
    }
}
