internal import NodeCore
internal import Settings

/// Finds the member that a person means.
public enum NodeLookup {
    /// A member that may be meant.
    public struct Candidate: Hashable, Sendable {
        /// Its ID.
        public var id: String
        /// Its name.
        public var name: String
        /// Where it is, without the port; empty if that is not known.
        public var address: String

        /// All of it.
        public init(id: String, name: String, address: String = "") {
            self.id = id
            self.name = name
            self.address = address
        }

        /// What a report says of a member.
        public init(_ member: MemberStatus) { self.init(id: member.id, name: member.name, address: member.host) }
    }

    /// Why no member was found.
    public enum Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// No member has such a name or ID.
        case unknown(String, known: [Candidate])
        /// Several members fit.
        case ambiguous(String, matches: [Candidate])

        /// What is wrong and what there is instead, for people.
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

    /// The ID that `text` means: a whole ID, a name, or the first digits (four at least) of an ID, in this order.
    public static func find(_ text: String, among members: [Candidate]) throws(Failure) -> String {
        let digits = text.lowercased()
        if let member = members.first(where: { $0.id == digits }) { return member.id }
        var matches = members.filter { $0.name == text }
        if matches.isEmpty, digits.utf8.count >= 4 { matches = members.filter { $0.id.hasPrefix(digits) } }
        guard let match = matches.first else { throw .unknown(text, known: sorted(members)) }
        guard matches.count == 1 else { throw .ambiguous(text, matches: sorted(matches)) }
        return match.id
    }

    private static func sorted(_ members: [Candidate]) -> [Candidate] {
        members.sorted { $0.name == $1.name ? $0.id < $1.id : NameOrder.isBefore($0.name, $1.name) }
    }
}

extension NodeLookup.Candidate {
    /// As many digits of the ID as tell it from the others: eight, unless others have the same ones.
    func shortID(among others: [Self]) -> String {
        var length = 8
        while length < id.count, others.contains(where: { $0.id != id && $0.id.hasPrefix(id.prefix(length)) }) {
            length += 4
        }
        return String(id.prefix(length))
    }

    /// What to type for it: its name, or if another has the same name, its ID.
    public func argument(among others: [Self]) -> String {
        others.contains { $0.id != id && $0.name == name } ? shortID(among: others) : TerminalText.escape(name)
    }

    /// The name, and the ID behind it if another has the same name.
    public func displayName(among others: [Self]) -> String {
        others.contains { $0.id != id && $0.name == name } ? "\(name) \(shortID(among: others))" : name
    }
}
