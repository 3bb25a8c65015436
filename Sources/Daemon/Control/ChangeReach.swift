internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Settings

/// Words how far a change reaches, so that a reply claims all nodes only if none is missing.
struct ChangeReach {
    /// The names of the known nodes that lack the change, escaped for a terminal.
    private let missing: [String]

    /// For a change that has just started, and will reach the nodes that are present.
    init(_ node: NodeSnapshot) {
        let absent = node.knownMembers.filter { !$0.state.isPresent }
        missing = absent.map(\.info.name).sorted(by: NameOrder.isBefore).map(TerminalText.escape)
    }

    /// The nodes that get the change now, as a noun phrase.
    var nodes: String { missing.isEmpty ? "all nodes" : "the running nodes" }

    /// A success reply with this message, followed by a sentence that names the missing nodes.
    func reply(_ message: String) -> ControlReply {
        guard !missing.isEmpty else { return .success(message) }
        let rest = missing.count == 1 ? "it is" : "they are"
        var reply = ControlReply.success("\(message). This reaches \(HumanFormat.list(missing)) when \(rest) back")
        reply.missing = missing
        return reply
    }
}
