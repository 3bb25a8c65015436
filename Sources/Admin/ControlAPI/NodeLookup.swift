internal import NodeCore
internal import Settings

/// Resolves a node name, ID or ID prefix typed by the user to a member.
public enum NodeLookup {
    /// A member that a lookup can match.
    public struct Candidate: Hashable, Sendable {
        /// The node ID.
        public var id: String
        /// The node name.
        public var name: String
        /// The node's address without the port; empty if unknown.
        public var address: String

        /// Creates a candidate.
        public init(id: String, name: String, address: String = "") {
            self.id = id
            self.name = name
            self.address = address
        }

        /// Creates a candidate from a member in a status report.
        public init(_ member: MemberStatus) { self.init(id: member.id, name: member.name, address: member.host) }
    }

    /// The reason why a lookup failed.
    public enum Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// No member has such a name or ID.
        case unknown(String, known: [Candidate])
        /// Several members match.
        case ambiguous(String, matches: [Candidate])

        /// A message that lists the known or matching nodes.
        public var description: String {
            switch self {
            case .unknown(let text, let known):
                let names = known.map { TerminalText.escape($0.displayName(among: known)) }
                return "no node is called \(TOMLNode.quoted(text)). "
                    + (names.count == 1 ? "The only node is " : "The nodes are ") + HumanFormat.list(names)
            case .ambiguous(let text, let matches):
                let labels = matches.map { match in
                    match.shortID(among: matches) + (match.address.isEmpty ? "" : " at \(match.address)")
                }
                let example = matches.first?.shortID(among: matches) ?? ""
                return
                    "\(matches.count) nodes match \(TOMLNode.quoted(text)): \(HumanFormat.list(labels)). Use the "
                    + "node's ID instead, such as \(example)"
            }
        }
    }

    /// Returns the ID of the member that `text` matches as a full ID, a name or an ID prefix of at least four digits,
    /// tried in that order.
    public static func find(_ text: String, among members: [Candidate]) throws(Failure) -> String {
        let digits = text.lowercased()
        if let member = members.first(where: { $0.id == digits }) { return member.id }
        var matches = members.filter { $0.name == text }
        if matches.isEmpty, digits.utf8.count >= 4 { matches = members.filter { $0.id.hasPrefix(digits) } }
        guard let match = matches.first else { throw .unknown(text, known: sorted(members)) }
        guard matches.count == 1 else { throw .ambiguous(text, matches: sorted(matches)) }
        return match.id
    }

    /// Sorts by name, then by ID.
    private static func sorted(_ members: [Candidate]) -> [Candidate] {
        members.sorted { $0.name == $1.name ? $0.id < $1.id : NameOrder.isBefore($0.name, $1.name) }
    }
}

extension NodeLookup.Candidate {
    /// Returns an ID prefix that is unique among `others`: eight digits, or more if needed.
    func shortID(among others: [Self]) -> String {
        var length = 8
        while length < id.count, others.contains(where: { $0.id != id && $0.id.hasPrefix(id.prefix(length)) }) {
            length += 4
        }
        return String(id.prefix(length))
    }

    /// Returns the command-line argument that selects this node: its name, or its short ID if the name is ambiguous.
    public func argument(among others: [Self]) -> String {
        others.contains { $0.id != id && $0.name == name } ? shortID(among: others) : TerminalText.escape(name)
    }

    /// Returns the node's name, followed by its short ID if the name is ambiguous.
    public func displayName(among others: [Self]) -> String {
        others.contains { $0.id != id && $0.name == name } ? "\(name) \(shortID(among: others))" : name
    }
}
