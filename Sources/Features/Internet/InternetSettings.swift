internal import Settings
internal import Wire

/// The `[internet]` section: port forwarding, and how the home's public address is found.
struct InternetSettings: Hashable, Sendable {
    /// A STUN server.
    struct STUNServer: Hashable, Sendable, CustomStringConvertible {
        /// Its name or IPv4 address.
        var host: String
        /// Its UDP port.
        var port: UInt16 = 3478

        /// Such as `stun.example.org:3478`.
        var description: String { "\(host):\(port)" }
    }

    /// The max number of servers of each kind.
    static let maxServers = 8
    fileprivate static let standard = Self()

    /// Whether the holder of the floating address asks the router to forward ports 80 and 443.
    var forwardsPorts = false
    /// The home's fixed public addresses, at most one of each family. The others are looked up.
    var fixedAddresses: [IPAddress] = []
    /// The STUN servers that are asked for the public address.
    var stunServers = [
        STUNServer(host: "stun.cloudflare.com"), STUNServer(host: "stun.l.google.com", port: 19302),
        STUNServer(host: "stun.nextcloud.com"),
    ]
    /// The web servers that are asked if the other sources don't agree.
    var echoServers = ["https://checkip.amazonaws.com", "https://api.ipify.org"].compactMap { WebOrigin($0) }
    /// The time between two checks of the public address.
    var checkInterval = Duration.seconds(15)
}

extension Configuration {
    /// `[internet]`
    var internet: InternetSettings {
        get { self[feature: "internet", default: .standard] }
        set { self[feature: "internet", default: .standard] = newValue }
    }
}

extension InternetSettings {
    /// The rows of the settings table.
    static let definitions: [SettingDefinition] = [
        SettingDefinition(
            "internet.forward_ports", \.internet.forwardsPorts, .boolean, [.reloadable],
            help: "whether the cluster [asks your router](internet.md#let-bramble-forward-the-ports) to forward ports "
                + "80 and 443 to the floating address",
            comment: "Whether to ask your router, by UPnP or NAT-PMP, to forward ports 80 and 443. Then everybody on "
                + "the Internet can open the site."
        )
        .heldAfterRestore(as: "port forwarding")
        .whenRemoved("Your router is no longer asked to let in visitors from the Internet.")
        .convertingPasted { fields in
            PastedSettings.convert("echo_servers", in: &fields, with: Pasted.url)
            PastedSettings.convert("stun_servers", in: &fields) {
                $0.contains(".") ? String($0.trimmingPrefix("stun:")) : $0
            }
        },
        SettingDefinition(
            "internet.address", \.internet.fixedAddresses,
            .value(.stringOrList, parseAddresses, format: formatAddresses), [.reloadable],
            defaultDescription: "looked up",
            help: "this home's [public address](internet.md#the-public-address), if it never changes: "
                + "`\"203.0.113.7\"`, or a list with one IPv4 and one IPv6 address",
            comment: "Your public address, if it never changes, such as \"203.0.113.7\". Default: it is looked up when "
                + "something needs it."),
        SettingDefinition(
            "internet.stun_servers", \.internet.stunServers, .list(parseSTUNServer), [.reloadable],
            validate: { validateCount($0.internet.stunServers.count, of: "internet.stun_servers", &$1) },
            defaultDescription: "Cloudflare's, Google's and Nextcloud's",
            help: "up to 8 STUN servers that are asked for it: `[\"stun.example.org:3478\"]`",
            comment: "Who is asked for it, and how often. Nobody is asked until a setting or a command needs the "
                + "address."),
        SettingDefinition(
            "internet.echo_servers", \.internet.echoServers, .list(parseEchoServer), [.reloadable],
            validate: { validateCount($0.internet.echoServers.count, of: "internet.echo_servers", &$1) },
            defaultDescription: "Amazon's and ipify's",
            help: "up to 8 web pages that show it, for networks that block STUN: `[\"https://ip.example.org\"]`"),
        SettingDefinition(
            "internet.check_interval", \.internet.checkInterval, .duration(from: .seconds(1), to: .seconds(3600)),
            [.reloadable], help: "how often one of them, or the router, is asked whether it has changed"),
    ].map { $0.placed(before: "protect") }

    /// Parses one address, or a list with at most one of each family. An empty string means none.
    static func parseAddresses(_ node: TOMLNode) throws(SettingProblem) -> [IPAddress] {
        if node == .string("") { return [] }
        let elements = if case .array(let elements) = node { elements } else { [node] }
        var addresses: [IPAddress] = []
        for element in elements {
            let address = try AddressParser.publicAddress(element)
            guard !addresses.contains(where: { $0.isIPv4 == address.isIPv4 }) else {
                throw SettingProblem("can have only one IPv4 address and one IPv6 address")
            }
            addresses.append(address)
        }
        return addresses
    }

    static func formatAddresses(_ addresses: [IPAddress]) -> String {
        addresses.count == 1 ? TOMLNode.string("\(addresses[0])").line : TOMLNode.list(addresses)
    }

    static func parseSTUNServer(_ node: TOMLNode) throws(SettingProblem) -> STUNServer {
        let text = try SettingParser.string(node)
        guard let origin = WebOrigin("http://" + text), !text.contains("/"), !origin.host.contains(":") else {
            throw SettingProblem(
                "must be a name or an IPv4 address, with or without a port, such as \"stun.example.org:3478\"")
        }
        return text.contains(":") ? STUNServer(host: origin.host, port: origin.port) : STUNServer(host: origin.host)
    }

    static func parseEchoServer(_ node: TOMLNode) throws(SettingProblem) -> WebOrigin {
        guard let origin = WebOrigin(try SettingParser.string(node)), !origin.host.contains(":") else {
            throw SettingProblem(
                "must be the URL of a page that shows only the visitor's IPv4 address, without a query, such as "
                    + "\"https://checkip.amazonaws.com\"")
        }
        return origin
    }

    /// Reports a list with too many servers.
    static func validateCount(_ count: Int, of path: String, _ reader: inout SettingReader) {
        if count > maxServers { reader.report(path, nil, SettingProblem("can have at most \(maxServers) servers")) }
    }
}
