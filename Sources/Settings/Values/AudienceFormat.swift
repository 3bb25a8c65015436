internal import Wire

/// Who sees the node's status, as people write it: `"local"`, `"everyone"`, `"nobody"`, or the networks that see it beside
/// the local ones.
enum AudienceText {
    private static let allowed =
        "must be \"local\", \"everyone\", \"nobody\", or a list of networks that may see the status besides your own, such as "
        + "[\"100.64.0.0/10\"]"

    static func read(_ node: TOMLNode) throws(Complaint) -> Configuration.HTTP.Audience {
        let elements = if case .array(let list) = node { list } else { [node] }
        if elements == [.string("everyone")] { return .everyone }
        if elements == [.string("nobody")] { return .nobody }
        guard !elements.isEmpty else {
            throw Complaint("is an empty list", advice: "Write \"local\" or \"nobody\".")
        }
        var networks: [IPNetwork] = []
        for element in elements where element != .string("local") { networks.append(try network(element)) }
        return .local(and: networks)
    }

    private static func network(_ node: TOMLNode) throws(Complaint) -> IPNetwork {
        guard case .string(let text) = node else { throw Complaint("\(allowed); this is \(node.kind)") }
        guard let network = IPNetwork(text) else {
            let nearest = NearestName.find(text, among: ["local", "everyone", "nobody"])
            if nearest == text { throw Complaint("\(allowed); \"\(text)\" can't be in a list with others") }
            throw Complaint(
                "\(allowed); \(TOMLNode.quoted(text)) is none of these",
                advice: nearest.map { "Did you mean \"\($0)\"?" })
        }
        guard network.first.unmapped == network.first else {
            throw Complaint(
                "has an IPv4 network in IPv6 form, \(TOMLNode.quoted(text))", advice: "Write it as IPv4.")
        }
        return network
    }

    /// The texts that stand for it; more than one make a list.
    static func write(_ audience: Configuration.HTTP.Audience) -> [String] {
        switch audience {
        case .everyone: ["everyone"]
        case .nobody: ["nobody"]
        case .local(let networks): networks.isEmpty ? ["local"] : networks.map(\.description)
        }
    }
}
