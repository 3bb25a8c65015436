internal import FoundationEssentials
internal import Wire

extension Configuration {
    /// The `[dns]` section: the DNS provider, and the names that point to this home or to a linked one.
    public struct DNS: Hashable, Sendable {
        /// A DNS provider, or the protocol that it speaks.
        public enum Provider: String, CaseIterable, Sendable {
            case off, cloudflare, route53, rfc2136, duckdns, dyndns2
        }

        /// The hash function of a TSIG key.
        public enum KeyAlgorithm: String, CaseIterable, Sendable {
            case sha256 = "hmac-sha256"
            case sha512 = "hmac-sha512"
        }

        /// The types of address record that are written.
        public enum Records: String, CaseIterable, Sendable {
            case both
            case ipv4 = "A"
            case ipv6 = "AAAA"
        }

        /// The max number of names, which keeps a failover within the providers' rate limits.
        public static let maxNames = 16

        /// The provider.
        public var provider = Provider.off
        /// The access key ID, the name of the TSIG key, or the user name; empty for none.
        public var keyID = ""
        /// The token, secret access key, TSIG secret or password; empty for none. Secret.
        public var secret = ""
        /// The hash function of the TSIG key.
        public var keyAlgorithm = KeyAlgorithm.sha256
        /// The name server as `host[:port]` for RFC 2136, and else a URL; empty for the provider's own.
        public var server = ""
        /// The lowercased names that point to the first home that works. A name may start with `*.`.
        public var names: [String] = []
        /// The types of address record that are written.
        public var records = Records.both
        /// The TTL of the records.
        public var ttl = Duration.seconds(60)
        /// The names of homes, preferred one first. Other homes come after them.
        public var homes: [String] = []
        /// How long a preferred home must work before the names return to it.
        public var failBackDelay = Duration.seconds(600)
        /// The DNS name that always points to one home, by the home's name.
        public var homeNames: [String: String] = [:]

        /// The keys that the provider needs and that aren't set.
        public var missingKeys: [String] {
            guard provider != .off else { return [] }
            let needsKeyID = [.route53, .rfc2136, .dyndns2].contains(provider)
            return (needsKeyID && keyID.isEmpty ? ["key_id"] : []) + (secret.isEmpty ? ["secret"] : [])
                + ([.rfc2136, .dyndns2].contains(provider) && server.isEmpty ? ["server"] : [])
        }

        /// Whether a provider is set with all that it needs.
        public var hasProvider: Bool { provider != .off && missingKeys.isEmpty && formatProblem == nil }

        /// The warning for `status` about a section that is begun but can't be used; nil if there is none.
        public var incompleteWarning: String? {
            guard !hasProvider, provider != .off || !names.isEmpty || !homeNames.isEmpty else { return nil }
            let missing = provider == .off ? ["provider"] : missingKeys
            let cause = missing.isEmpty ? formatProblem.map { "its \($0.key) doesn't suit the provider" } : nil
            return "[dns] isn't used, because \(cause ?? "it lacks " + missing.joined(separator: " and ")). "
                + "Correct that with `sudo bramble config edit`."
        }
    }
}

extension Configuration.DNS {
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

    /// Parses a key ID or a secret. The problems never include the value.
    static func parseCredential(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let text = node.text else {
            throw SettingProblem("must be text in quotes; this is \(node.typeDescription)")
        }
        guard node != SecretMask.node else { throw SecretMask.problem() }
        guard text.utf8.count <= 1024, text.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
            throw SettingProblem("must be at most 1024 ASCII characters on one line")
        }
        return text
    }

    /// Parses `host[:port]`, or an HTTP URL without a user name, a query or a fragment.
    static func parseServer(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        guard !text.isEmpty else { return text }
        let scheme = ["https://", "http://"].first(where: text.hasPrefix)
        let authority = scheme.map { String(text.dropFirst($0.count).prefix { $0 != "/" }) } ?? text
        let parts = authority.split(separator: ":", omittingEmptySubsequences: false)
        let isHost = HostName(parts[0]) != nil && (parts.count == 1 || parts.count == 2 && UInt16(parts[1]) ?? 0 > 0)
        guard isHost || SocketAddress(authority, defaultPort: 53) != nil, text.utf8.count <= 1024,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"?#".utf8.contains($0) })
        else {
            throw SettingProblem("must be a host such as \"ns1.example.org\", or a URL such as \"https://example.org\"")
        }
        return text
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
