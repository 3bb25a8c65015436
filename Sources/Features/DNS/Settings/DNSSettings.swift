internal import FoundationEssentials
internal import Settings
internal import Wire

/// The `[dns]` section: the DNS provider, and the names that point to this home or to a linked one.
struct DNSSettings: Hashable, Sendable {
    /// A DNS provider, or the protocol that it speaks.
    enum Provider: String, CaseIterable, Sendable {
        case off, cloudflare, route53, rfc2136, duckdns, dyndns2
    }

    /// The hash function of a TSIG key.
    enum KeyAlgorithm: String, CaseIterable, Sendable {
        case sha256 = "hmac-sha256"
        case sha512 = "hmac-sha512"
    }

    /// The types of address record that are written.
    enum Records: String, CaseIterable, Sendable {
        case both
        case ipv4 = "A"
        case ipv6 = "AAAA"
    }

    /// The max number of names, which keeps a failover within the providers' rate limits.
    static let maxNames = 16

    /// The provider.
    var provider = Provider.off
    /// The access key ID, the name of the TSIG key, or the user name; empty for none.
    var keyID = ""
    /// The token, secret access key, TSIG secret or password; empty for none. Secret.
    var secret = ""
    /// The hash function of the TSIG key.
    var keyAlgorithm = KeyAlgorithm.sha256
    /// The name server as `host[:port]` for RFC 2136, and else a URL; empty for the provider's own.
    var server = ""
    /// The lowercased names that point to the first home that works. A name may start with `*.`.
    var names: [String] = []
    /// The types of address record that are written.
    var records = Records.both
    /// The TTL of the records.
    var ttl = Duration.seconds(60)
    /// The names of homes, preferred one first. Other homes come after them.
    var homes: [String] = []
    /// How long a preferred home must work before the names return to it.
    var failBackDelay = Duration.seconds(600)
    /// The DNS name that always points to one home, by the home's name.
    var homeNames: [String: String] = [:]

    /// The keys that the provider needs and that aren't set.
    var missingKeys: [String] {
        guard provider != .off else { return [] }
        let needsKeyID = [.route53, .rfc2136, .dyndns2].contains(provider)
        return (needsKeyID && keyID.isEmpty ? ["key_id"] : []) + (secret.isEmpty ? ["secret"] : [])
            + ([.rfc2136, .dyndns2].contains(provider) && server.isEmpty ? ["server"] : [])
    }

    /// Whether a provider is set with all that it needs.
    var hasProvider: Bool { provider != .off && missingKeys.isEmpty && formatProblem == nil }

    /// The warning for `status` about a section that is begun but can't be used; nil if there is none.
    var incompleteWarning: String? {
        guard !hasProvider, provider != .off || !names.isEmpty || !homeNames.isEmpty else { return nil }
        let missing = provider == .off ? ["provider"] : missingKeys
        let cause = missing.isEmpty ? formatProblem.map { "its \($0.key) doesn't suit the provider" } : nil
        return "[dns] isn't used, because \(cause ?? "it lacks " + missing.joined(separator: " and ")). "
            + "Correct that with `sudo bramble config edit`."
    }
}

extension Configuration {
    /// `[dns]`
    var dns: DNSSettings {
        get { self[feature: "dns", default: DNSSettings()] }
        set { self[feature: "dns", default: DNSSettings()] = newValue }
    }
}

extension DNSSettings {
    /// Warns about an incomplete section. It isn't an error, so that the keys can be set one by one.
    func validate(_ reader: inout SettingReader) {
        guard !reader.hasErrors(in: "dns.") else { return }
        if provider == .off, !names.isEmpty || !homeNames.isEmpty {
            let problem = SettingProblem(
                "does nothing without a provider", advice: "Set one, such as provider = \"cloudflare\".")
            reader.report(names.isEmpty ? "dns.home_names" : "dns.names", nil, problem, severity: .warning)
        } else if !missingKeys.isEmpty {
            let problem = SettingProblem(
                "isn't used without \(missingKeys.joined(separator: " and "))", advice: "Set that under [dns].")
            reader.report("dns.provider", .string(provider.rawValue), problem, severity: .warning)
        } else if let (key, problem) = formatProblem {
            reader.report("dns.\(key)", nil, problem, severity: .warning)
        }
        if let name = names.first(where: homeNames.values.contains) {
            let problem = SettingProblem(
                "has \(name), which is also in dns.names", advice: "Give each home a name of its own.")
            reader.report("dns.home_names", nil, problem)
        } else if let domain = sharedDuckDNSDomain {
            let problem = SettingProblem(
                "uses \(domain) for more than one home, but DuckDNS gives all names of a domain the same address",
                advice: "Give each home a DuckDNS domain of its own.")
            reader.report("dns.home_names", nil, problem)
        }
    }

    /// The problem of a certificate's wildcard that the provider can't validate; nil if there is none.
    ///
    /// Commands refuse it. In the settings it is only a warning, because a follow-only home gets the names without the
    /// provider.
    func wildcardProblem(in names: [String]) -> SettingProblem? {
        guard provider == .off || provider == .dyndns2, let wildcard = names.first(where: { $0.hasPrefix("*.") }) else {
            return nil
        }
        return SettingProblem(
            "has \(wildcard), and a name with * needs a provider under [dns] that can write TXT records",
            advice: "Set one first (dyndns2 can't), or list each name, such as \"www.example.org\".")
    }

    /// A domain at DuckDNS that has the name of a home, and also a shared name or that of another home.
    private var sharedDuckDNSDomain: String? {
        guard provider == .duckdns else { return nil }
        func domain(of name: String) -> String { name.split(separator: ".").suffix(3).joined(separator: ".") }
        var used = Set(names.map(domain))
        return homeNames.values.sorted().map(domain).first { !used.insert($0).inserted }
    }

    /// The key whose value has the format of another provider.
    private var formatProblem: (key: String, problem: SettingProblem)? {
        let advice = "Until then, the provider isn't used."
        if provider == .rfc2136, server.contains("/") {
            return ("server", SettingProblem("must be a host, such as \"ns1.example.org\"", advice: advice))
        } else if provider == .rfc2136, Data(base64Encoded: secret) == nil {
            return ("secret", SettingProblem("must be the secret of the TSIG key, in Base64", advice: advice))
        } else if provider != .off, provider != .rfc2136, !server.isEmpty, !server.contains("/") {
            return ("server", SettingProblem("must be a URL, such as \"https://update.dedyn.io\"", advice: advice))
        }
        return nil
    }

    /// Parses a name with at least two labels, after an optional `*.`.
    static func parseName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        let wildcard = text.hasPrefix("*.") ? "*." : ""
        // The name of its TXT record is longer, and must be valid, too.
        guard let host = HostName(text.dropFirst(wildcard.count))?.description, host.contains("."), host.count <= 230
        else { throw SettingProblem("must be a public name of at most 230 characters, such as \"www.example.org\"") }
        return wildcard + host
    }

    /// Reports too many names.
    func validateNames(_ reader: inout SettingReader) {
        guard names.count > Self.maxNames else { return }
        let problem = SettingProblem(
            "has \(names.count) names, but the limit is \(Self.maxNames)",
            advice: "List one name, and make the others CNAME records that point to it.")
        reader.report("dns.names", nil, problem)
    }

    /// Parses the name of a home.
    static func parseHome(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try SettingParser.string(node).lowercased()
        guard NodeName.isValid(name) else {
            throw SettingProblem("must be the name of a home, as `bramble home list` shows it")
        }
        return name
    }

    /// Parses a table from the names of homes to DNS names.
    static func parseHomeNames(_ node: TOMLNode) throws(SettingProblem) -> [String: String] {
        guard let fields = node.fields, fields.count <= 8 else {
            throw SettingProblem("must be up to 8 homes with their names, such as { garden = \"garden.example.org\" }")
        }
        var names: [String: String] = [:]
        for (home, value) in fields.sorted(by: { $0.key < $1.key }) {
            let name = try parseName(value)
            guard !name.hasPrefix("*"), !names.values.contains(name) else {
                throw SettingProblem("must have a different name for each home, without a *")
            }
            names[try parseHome(.string(home))] = name
        }
        return names
    }
}
