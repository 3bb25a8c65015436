internal import Wire

/// The rows of the settings table for the web server.
extension SettingDefinition {
    /// `[http]`
    static let http: [Self] = [
        Self(
            "http.port", \.http.port, .port, [.reloadable], help: "the port of the web server",
            comment: "The port of your website."),
        Self(
            "http.addresses", \.http.addresses, .list(AddressParser.listenAddress), [.node], defaultDescription: "all",
            help: "the addresses that it listens on",
            comment: "The addresses on which the website answers. Default: all of them."),
        Self(
            "http.drain_timeout", \.http.drainTimeout, .duration(from: .zero, to: .seconds(600)), [.reloadable],
            help: "how long running requests get to finish when a node is drained or stopped",
            comment: "How long visitors' requests may take to finish when you drain or stop the node."),
        Self(
            "http.trusted_proxies", \.http.trustedProxies, .list(AddressParser.proxy), [.reloadable, .locksOut],
            help: "the addresses of [your own proxies](internet.md#who-the-visitors-are), which may say who the "
                + "visitor is: `[\"192.168.1.5\"]`",
            comment: "Your own proxies or tunnels, such as [\"192.168.1.5\"], which may say who the visitor is."),
        Self(
            "http.sign_in_proxies", \.http.signInProxies, .list(AddressParser.proxy), [.reloadable, .locksOut],
            help: "the addresses of your proxies that [may tell apps which user has signed in](apps.md#behind-a-proxy)",
            comment: "Your proxies that make people sign in. Only they may tell your apps which user it is."),
        Self(
            "http.access_log", \.http.accessLog, .string(SettingParser.logDestination), [.node, .reloadable],
            help: "where [each request is logged](web-server.md#logs): `\"journal\"`, or the path of a file",
            comment: "Where to log requests: \"off\", \"journal\", or the path of a file. How: \"combined\" or "
                + "\"json\". Whether to shorten addresses."),
        Self(
            "http.log_format", \.http.logFormat, .choice, [.reloadable],
            help: "`\"combined\"` is what Apache and nginx write. `\"json\"` writes one JSON object per line"),
        Self(
            "http.log_short_addresses", \.http.truncatesLoggedAddresses, .boolean, [.reloadable],
            help: "whether the log leaves out the last part of each visitor's address"),
        Self(
            "http.show_status_to", \.http.statusAudience,
            .value(.stringOrList, AudienceFormat.parse, format: AudienceFormat.format), [.reloadable, .locksOut],
            help: "who may see [the state of the cluster](internet.md#what-visitors-see): `\"local\"` is your own "
                + "network; or `\"everyone\"`, `\"nobody\"`, or a list of networks to add to your own",
            comment: "Who can see the nodes' names, addresses and problems, on the first page and under /.bramble/: "
                + "\"local\" (your network, but\nnobody who comes through a proxy or a tunnel), \"everyone\", "
                + "\"nobody\", or other networks besides your own, such as\n[\"100.64.0.0/10\"] for a VPN. Use "
                + "\"nobody\" if your router makes visitors from the Internet look local."),
        Self(
            "http.status_names", \.http.statusNames, .list(SettingParser.hostName), [.reloadable, .locksOut],
            help: "[public names](internet.md#what-visitors-see) under which those pages open, too: "
                + "`[\"pi.example.org\"]`",
            comment: "Public names under which those pages open, too, such as [\"pi.example.org\"]. Addresses and "
                + "local names always work."),
        Self(
            "http.max_connections", \.http.limits.maxConnections, .integer(16...32000), [.reloadable],
            help: "how many connections may be open. More are closed right away",
            comment: "How many visitors' connections may be open at once, and how many of them from one address. More "
                + "are closed right away."),
        Self(
            "http.max_connections_per_visitor", \.http.limits.maxConnectionsPerClient, .integer(8...32000),
            [.reloadable],
            help: "how many of them one visitor may have. Your `trusted_proxies` may have any number"),
        Self(
            "http.request_timeout", \.http.limits.requestTimeout, .timeout, [.reloadable],
            help: "how long a browser may take to send its request",
            comment: "How long a visitor may take to send a request, to send the next one, and to go on reading an "
                + "answer."),
        Self(
            "http.idle_timeout", \.http.limits.idleTimeout, .timeout, [.reloadable],
            help: "how long a connection stays open when nothing happens"),
        Self(
            "http.answer_timeout", \.http.limits.writeTimeout, .timeout, [.reloadable],
            help: "how long a visitor may stop reading an answer"),
        Self(
            "http.max_unread", \.http.limits.maxBufferedBytes, .size(1 << 20...16 << 30), [.reloadable],
            help: "the memory for answers that slow visitors haven't read yet. When it's full, the slowest are "
                + "disconnected",
            comment: "How much memory may hold answers that visitors read slowly. If it isn't enough, the slowest "
                + "lose their connection."),
        Self(
            "http.max_upload", \.http.limits.maxUploadSize, .size(1 << 10...1024 << 30), [.reloadable],
            help: "the largest site that may be [uploaded](upload.md)",
            comment: "The largest site that may be uploaded over HTTP, and how long an upload may pause."),
        Self(
            "http.upload_timeout", \.http.limits.uploadTimeout, .timeout, [.reloadable],
            help: "how long an upload may pause"),
    ]

    /// `[https]`
    static let https: [Self] = [
        Self(
            "https.enabled", \.https.isEnabled, .boolean, [.reloadable, .locksOut],
            help: "whether the site is also served over [HTTPS](https.md)",
            comment: "Whether the site is also there over HTTPS, and on which port."),
        Self("https.port", \.https.port, .port, [.reloadable], help: "its port"),
        Self(
            "https.certificate", \.https.certificateFile, .string(Configuration.HTTPS.parseOptionalPath),
            [.node, .reloadable],
            defaultDescription: "the cluster's own",
            help: "the file with [your own certificate](https.md#your-own-certificate)",
            comment: "Your own certificate and its key, such as \"/etc/bramble/fullchain.pem\". Default: the cluster "
                + "makes its own."),
        Self(
            "https.key", \.https.keyFile, .string(Configuration.HTTPS.parseOptionalPath), [.node, .reloadable],
            help: "the file with its key"),
        Self(
            "https.names", \.https.names, .list(Configuration.HTTPS.parsePublicName), [.reloadable, .crosses],
            help: "[public names](https.md#a-certificate-that-every-browser-trusts) to get a certificate for: "
                + "`[\"example.org\"]`. With `[dns]`, also `\"*.example.org\"`",
            comment: "Public names, such as [\"example.org\"], for which Let's Encrypt gives the cluster a "
                + "certificate. Or name another ACME issuer."),
        Self(
            "https.issuer", \.https.acmeDirectoryURL, .string(Configuration.HTTPS.parseDirectoryURL),
            [.reloadable, .crosses],
            defaultDescription: "Let's Encrypt",
            help: "the ACME directory that it comes from"),
        Self(
            "https.email", \.https.email, .string(Configuration.HTTPS.parseEmail), [.reloadable, .crosses],
            help: "your e-mail address, for issuers that want one",
            comment: "For issuers that need an account from their website: your e-mail address, and the key ID and "
                + "the HMAC key from there."),
        Self(
            "https.eab_key_id", \.https.eabKeyID, .string(SettingParser.string), [.reloadable, .credential],
            help: "the key ID of [an account from the issuer's website](https.md#another-issuer)"),
        Self(
            "https.eab_hmac_key", \.https.eabHMACKey,
            .string(Configuration.HTTPS.parseHMACKey, text: Configuration.HTTPS.checksum),
            [.secret, .reloadable, .credential],
            validate: { $0.https.validateAccountBinding(&$1) },
            help: "its HMAC key. Set the two together, with `bramble config edit` or `apply`"
        ).ofAccount(["eab_key_id", "issuer"]) { fields, _ in fields["eab_key_id"]?.text?.isEmpty == false },
        Self(
            "https.redirect", \.https.redirectsHTTP, .boolean, [.reloadable, .crosses],
            help: "whether visitors are sent from HTTP to HTTPS",
            comment: "Whether visitors are sent from HTTP to HTTPS."),
        Self(
            "https.strict", \.https.usesHSTS, .boolean, [.reloadable, .crosses],
            help: "whether browsers are told to use only HTTPS for a year",
            comment: "Whether browsers are told to use only HTTPS for a year."),
    ]
}
