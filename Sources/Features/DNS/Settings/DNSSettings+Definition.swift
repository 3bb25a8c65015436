internal import Settings

/// The rows of the settings table for DNS.
extension DNSSettings {
    private static let serverReason =
        "dns.provider and dns.server decide who gets dns.secret, so only root may change them."
    private static let signInLoss = "Bramble no longer signs in at your DNS provider."

    /// `[dns]`
    static let definitions: [SettingDefinition] = [
        SettingDefinition(
            "dns.provider", \.dns.provider, .choice, [.reloadable, .credential],
            help: "who hosts your [DNS records](dns.md): `\"cloudflare\"`, `\"route53\"`, `\"rfc2136\"`, "
                + "`\"duckdns\"` or `\"dyndns2\"`",
            comment: "Who hosts your DNS records: \"cloudflare\", \"route53\", \"rfc2136\", \"duckdns\" or "
                + "\"dyndns2\". And how Bramble signs in there."
        )
        .onlyForRoot(serverReason).whenRemoved(signInLoss).convertingPasted(convertPasted)
        .refusingEdits(of: "https.names") { $0.dns.wildcardProblem(in: $0.https.names) },
        SettingDefinition(
            "dns.key_id", \.dns.keyID, .string(SettingParser.credential), [.reloadable, .credential],
            help: "the access key ID for Route 53, the key's name for RFC 2136, or the user name for dyndns2"
        ).whenRemoved(signInLoss),
        SettingDefinition(
            "dns.secret", \.dns.secret,
            .string(SettingParser.credential) { $0.isEmpty ? "" : SecretMask.text },
            [.secret, .reloadable, .credential], help: "the token, the key's secret, or the password"
        )
        .whenRemoved(signInLoss)
        .ofAccount(["provider", "key_id", "key_algorithm", "server"], provider: "provider") { fields, stored in
            fields["provider"] != nil && fields["provider"]?.line == stored("provider")
        },
        SettingDefinition(
            "dns.key_algorithm", \.dns.keyAlgorithm, .choice, [.reloadable, .credential],
            help: "the algorithm of the key for RFC 2136: `\"hmac-sha256\"` or `\"hmac-sha512\"`"),
        SettingDefinition(
            "dns.server", \.dns.server, .string(SettingParser.server), [.reloadable, .credential],
            defaultDescription: "the provider's",
            help: "the name server for RFC 2136, such as `\"ns1.example.org\"`, or the URL for dyndns2"
        ).onlyForRoot(serverReason),
        SettingDefinition(
            "dns.names", \.dns.names, .list(parseName), [.reloadable, .credential],
            validate: { $0.dns.validateNames(&$1) },
            help: "up to 16 names that [follow your public address](dns.md#dynamic-dns): `[\"example.org\"]`",
            comment: "Names that follow your public address, such as [\"example.org\"]. Which records they get: "
                + "\"A\", \"AAAA\" or \"both\".\nHow long others may cache them."
        ).whenRemoved("DNS for % no longer follows your home's address."),
        SettingDefinition(
            "dns.records", \.dns.records, .choice, [.reloadable, .credential],
            help: "which records they get: `\"A\"` for IPv4, `\"AAAA\"` for IPv6, or `\"both\"`"),
        SettingDefinition(
            "dns.ttl", \.dns.ttl, .duration(from: .seconds(1), to: .seconds(86400)), [.reloadable, .credential],
            help: "how long others may cache the records"),
        SettingDefinition(
            "dns.homes", \.dns.homes, .list(parseHome), [.reloadable, .credential],
            defaultDescription: "as they were linked",
            help: "the order of homes for [failover](dns.md#failover): `[\"home\", \"parents\"]`",
            comment: "With several homes, the names point to the first one that works. The order of the homes, and "
                + "how long one must work\nagain before the names return to it."),
        SettingDefinition(
            "dns.fail_back", \.dns.failBackDelay, .duration(from: .seconds(1), to: .seconds(604_800)),
            [.reloadable, .credential], help: "how long a home must work again before the names return to it"),
        SettingDefinition(
            "dns.home_names", \.dns.homeNames,
            .value(.table, parseHomeNames) { TOMLNode.table($0.mapValues(TOMLNode.string)).line },
            [.reloadable, .credential], validate: { validate($0, &$1) },
            help: "[a name for each home](dns.md#a-name-for-each-home) that always points to it: "
                + "`{ parents = \"parents.example.org\" }`",
            comment: "A name for each home that always points to it, such as { parents = \"parents.example.org\" }."),
    ].map { $0.heldAfterRestore(as: "DNS") }

    private static func validate(_ configuration: Configuration, _ reader: inout SettingReader) {
        configuration.dns.validate(&reader)
        guard let problem = configuration.dns.wildcardProblem(in: configuration.https.names) else { return }
        reader.report("https.names", nil, problem, severity: .warning)
    }

    private static func convertPasted(_ fields: inout SettingRules.Fields) {
        let isDynDNS2 = fields["provider"]?.text == "dyndns2"
        PastedSettings.convert("names", in: &fields, with: Pasted.domain)
        PastedSettings.convert("homes", in: &fields, with: home)
        PastedSettings.convert("home_names", in: &fields, keys: home, values: Pasted.domain)
        // RFC 2136 takes a bare host.
        PastedSettings.convert("server", in: &fields) { isDynDNS2 || $0.contains("/") ? updateURL($0) : $0 }
    }

    /// Drops the query of a provider's example if it only has parameters that each update sets.
    private static func updateURL(_ text: String) -> String {
        let (base, known) = (text.prefix { $0 != "?" }, ["system=", "hostname=", "myip=", "myipv4=", "myipv6="])
        let query = text.dropFirst(base.count + 1).split(separator: "&")
        return Pasted.url(query.allSatisfy { known.contains(where: $0.hasPrefix) } ? String(base) : text)
    }

    private static func home(_ text: String) -> String { NodeName.isValid(text) ? text : Pasted.name(text) }
}
