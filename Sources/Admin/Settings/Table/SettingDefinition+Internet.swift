internal import Wire

/// The rows of the settings table for being reachable from the Internet.
extension SettingDefinition {
    private typealias Internet = Configuration.Internet

    /// `[internet]`
    static let internet: [Self] = [
        Self(
            "internet.forward_ports", \.internet.forwardsPorts, .boolean, [.reloadable],
            help: "whether the cluster [asks your router](internet.md#let-bramble-forward-the-ports) to forward ports "
                + "80 and 443 to the floating address",
            comment: "Whether to ask your router, by UPnP or NAT-PMP, to forward ports 80 and 443. Then everybody on "
                + "the Internet can open the site."),
        Self(
            "internet.address", \.internet.fixedAddresses,
            .value(.stringOrList, Internet.parseAddresses, format: Internet.formatAddresses), [.reloadable],
            defaultDescription: "looked up",
            help: "this home's [public address](internet.md#the-public-address), if it never changes: "
                + "`\"203.0.113.7\"`, or a list with one IPv4 and one IPv6 address",
            comment: "Your public address, if it never changes, such as \"203.0.113.7\". Default: it is looked up when "
                + "something needs it."),
        Self(
            "internet.stun_servers", \.internet.stunServers, .list(Internet.parseSTUNServer), [.reloadable],
            validate: { Internet.validateCount($0.internet.stunServers.count, of: "internet.stun_servers", &$1) },
            defaultDescription: "Cloudflare's, Google's and Nextcloud's",
            help: "up to 8 STUN servers that are asked for it: `[\"stun.example.org:3478\"]`",
            comment: "Who is asked for it, and how often. Nobody is asked until a setting or a command needs the "
                + "address."),
        Self(
            "internet.echo_servers", \.internet.echoServers, .list(Internet.parseEchoServer), [.reloadable],
            validate: { Internet.validateCount($0.internet.echoServers.count, of: "internet.echo_servers", &$1) },
            defaultDescription: "Amazon's and ipify's",
            help: "up to 8 web pages that show it, for networks that block STUN: `[\"https://ip.example.org\"]`"),
        Self(
            "internet.check_interval", \.internet.checkInterval, .duration(from: .seconds(1), to: .seconds(3600)),
            [.reloadable], help: "how often one of them, or the router, is asked whether it has changed"),
    ]
}
