/// The rows of the settings table for DNS.
extension SettingDefinition {
    private static let dnsServerReason =
        "dns.provider and dns.server decide who gets dns.secret, so only root may change them."

    /// `[dns]`
    static let dns: [Self] = [
        Self(
            "dns.provider", \.dns.provider, .choice, [.reloadable, .credential],
            help: "who hosts your [DNS records](dns.md): `\"cloudflare\"`, `\"route53\"`, `\"rfc2136\"`, "
                + "`\"duckdns\"` or `\"dyndns2\"`",
            comment: "Who hosts your DNS records: \"cloudflare\", \"route53\", \"rfc2136\", \"duckdns\" or "
                + "\"dyndns2\". And how Bramble signs in there."
        ).onlyForRoot(dnsServerReason),
        Self(
            "dns.key_id", \.dns.keyID, .string(Configuration.DNS.parseCredential), [.reloadable, .credential],
            help: "the access key ID for Route 53, the key's name for RFC 2136, or the user name for dyndns2"),
        Self(
            "dns.secret", \.dns.secret,
            .string(Configuration.DNS.parseCredential) { $0.isEmpty ? "" : SecretMask.text },
            [.secret, .reloadable, .credential], help: "the token, the key's secret, or the password"),
        Self(
            "dns.key_algorithm", \.dns.keyAlgorithm, .choice, [.reloadable, .credential],
            help: "the algorithm of the key for RFC 2136: `\"hmac-sha256\"` or `\"hmac-sha512\"`"),
        Self(
            "dns.server", \.dns.server, .string(Configuration.DNS.parseServer), [.reloadable, .credential],
            defaultDescription: "the provider's",
            help: "the name server for RFC 2136, such as `\"ns1.example.org\"`, or the URL for dyndns2"
        ).onlyForRoot(dnsServerReason),
        Self(
            "dns.names", \.dns.names, .list(Configuration.DNS.parseName), [.reloadable, .credential],
            validate: { $0.dns.validateNames(&$1) },
            help: "up to 16 names that [follow your public address](dns.md#dynamic-dns): `[\"example.org\"]`",
            comment: "Names that follow your public address, such as [\"example.org\"]. Which records they get: "
                + "\"A\", \"AAAA\" or \"both\".\nHow long others may cache them."),
        Self(
            "dns.records", \.dns.records, .choice, [.reloadable, .credential],
            help: "which records they get: `\"A\"` for IPv4, `\"AAAA\"` for IPv6, or `\"both\"`"),
        Self(
            "dns.ttl", \.dns.ttl, .duration(from: .seconds(1), to: .seconds(86400)), [.reloadable, .credential],
            help: "how long others may cache the records"),
        Self(
            "dns.homes", \.dns.homes, .list(Configuration.DNS.parseHome), [.reloadable, .credential],
            defaultDescription: "as they were linked",
            help: "the order of homes for [failover](dns.md#failover): `[\"home\", \"parents\"]`",
            comment: "With several homes, the names point to the first one that works. The order of the homes, and "
                + "how long one must work\nagain before the names return to it."),
        Self(
            "dns.fail_back", \.dns.failBackDelay, .duration(from: .seconds(1), to: .seconds(604_800)),
            [.reloadable, .credential], help: "how long a home must work again before the names return to it"),
        Self(
            "dns.home_names", \.dns.homeNames,
            .value(.table, Configuration.DNS.parseHomeNames) { TOMLNode.table($0.mapValues(TOMLNode.string)).line },
            [.reloadable, .credential], validate: { $0.dns.validate(&$1) },
            help: "[a name for each home](dns.md#a-name-for-each-home) that always points to it: "
                + "`{ parents = \"parents.example.org\" }`",
            comment: "A name for each home that always points to it, such as { parents = \"parents.example.org\" }."),
    ]
}
