internal import Wire

/// Parses and formats `show_status_to`: `"local"`, `"everyone"`, `"nobody"`, or a list of networks allowed in addition
/// to the local ones.
enum AudienceFormat {
    private static let requirement =
        "must be \"local\", \"everyone\", \"nobody\", or a list of networks that may see the status besides your own, such as "
        + "[\"100.64.0.0/10\"]"

    static func parse(_ node: TOMLNode) throws(SettingProblem) -> Configuration.HTTP.Audience {
        let elements = if case .array(let list) = node { list } else { [node] }
        if elements == [.string("everyone")] { return .everyone }
        if elements == [.string("nobody")] { return .nobody }
        guard !elements.isEmpty else {
            throw SettingProblem("is an empty list", advice: "Write \"local\" or \"nobody\".")
        }
        var networks: [IPNetwork] = []
        for element in elements where element != .string("local") { networks.append(try parseNetwork(element)) }
        return .local(extraNetworks: networks)
    }

    private static func parseNetwork(_ node: TOMLNode) throws(SettingProblem) -> IPNetwork {
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        guard let network = IPNetwork(text) else {
            let nearest = SpellingSuggester.closestMatch(text, among: ["local", "everyone", "nobody"])
            if nearest == text { throw SettingProblem("\(requirement); \"\(text)\" can't be in a list with others") }
            throw SettingProblem(
                "\(requirement); \(TOMLNode.quoted(text)) is none of these",
                advice: nearest.map { "Did you mean \"\($0)\"?" })
        }
        guard network.networkAddress.unmapped == network.networkAddress else {
            throw SettingProblem(
                "has an IPv4 network in IPv6 form, \(TOMLNode.quoted(text))", advice: "Write it as IPv4.")
        }
        return network
    }

    /// Formats the setting in TOML syntax.
    static func format(_ audience: Configuration.HTTP.Audience) -> String {
        switch audience {
        case .everyone: TOMLNode.quoted("everyone")
        case .nobody: TOMLNode.quoted("nobody")
        case .local(let networks): networks.isEmpty ? TOMLNode.quoted("local") : TOMLNode.list(networks)
        }
    }
}
