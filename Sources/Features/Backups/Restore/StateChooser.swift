internal import Backups
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Translates between the names that people use for nodes and the assignment of apps' state.
struct StateChooser {
    /// The members in the order of their names.
    let nodes: [StateAssignment.Node]

    init(_ node: NodeSnapshot) {
        nodes = node.members.map { .init(id: $0.id, name: $0.info.name, isPresent: $0.state.isPresent) }
            .sorted { $0.name == $1.name ? $0.id < $1.id : NameOrder.isBefore($0.name, $1.name) }
    }

    var assignment: StateAssignment { StateAssignment(nodes: nodes) }

    /// Resolves what a person has chosen. Both kinds of node go by their name, or by the start of their ID.
    func choices(_ stated: [String: String], for states: [RestoredState]) throws(RestoreFailure)
        -> [NodeID: StateAssignment.Choice]
    {
        var choices: [NodeID: StateAssignment.Choice] = [:]
        for (old, new) in stated.sorted(by: { $0.key < $1.key }) {
            let source = try Self.find(
                old, among: states.map { ($0.source, $0.name) }, "with apps' state in the backup")
            if new == RestoreOptions.wait || new == RestoreOptions.drop {
                choices[source] = new == RestoreOptions.wait ? .wait : .drop
                continue
            }
            let present = nodes.filter(\.isPresent).map { ($0.id, $0.name) }
            let choice = StateAssignment.Choice.node(try Self.find(new, among: present, "running in this cluster"))
            guard !choices.values.contains(choice) else {
                throw RestoreFailure(.refused, "\(TerminalText.escape(new)) can only get the state of one node.")
            }
            choices[source] = choice
        }
        return choices
    }

    /// Returns a state for reports.
    func report(_ state: RestoredState) -> RestoredAppState {
        RestoredAppState(
            from: state.name, id: "\(state.source)", apps: state.apps, bytes: state.bytes,
            to: state.target.map { id in nodes.first { $0.id == id }?.name ?? id.short }, problem: state.problem)
    }

    private static func find(_ text: String, among nodes: [(id: NodeID, name: String)], _ place: String)
        throws(RestoreFailure) -> NodeID
    {
        let named = nodes.filter { $0.name == text }
        let found = named.isEmpty ? nodes.filter { text.count >= 4 && "\($0.id)".hasPrefix(text) } : named
        if found.count == 1 { return found[0].id }
        let known = nodes.map { "\(TerminalText.escape($0.name)) (\($0.id.short))" }
        throw RestoreFailure(
            .refused,
            "There is \(found.isEmpty ? "no" : "more than one") node \(TOMLNode.quoted(text)) \(place)."
                + (known.isEmpty ? "" : " Write the name or the ID of \(HumanFormat.list(known, "or"))."))
    }
}
