public import Wire

extension Configuration {
    /// The `[internet]` section: port forwarding, and how the home's public address is found.
    public struct Internet: Hashable, Sendable {
        /// A STUN server.
        public struct STUNServer: Hashable, Sendable, CustomStringConvertible {
            /// Its name or IPv4 address.
            public var host: String
            /// Its UDP port.
            public var port: UInt16 = 3478

            /// Such as `stun.example.org:3478`.
            public var description: String { "\(host):\(port)" }
        }

        /// The max number of servers of each kind.
        public static let maxServers = 8

        /// Whether the holder of the floating address asks the router to forward ports 80 and 443.
        public var forwardsPorts = false
        /// The home's fixed public addresses, at most one of each family. The others are looked up.
        public var fixedAddresses: [IPAddress] = []
        /// The STUN servers that are asked for the public address.
        public var stunServers = [
            STUNServer(host: "stun.cloudflare.com"), STUNServer(host: "stun.l.google.com", port: 19302),
            STUNServer(host: "stun.nextcloud.com"),
        ]
        /// The web servers that are asked if the other sources don't agree.
        public var echoServers = ["https://checkip.amazonaws.com", "https://api.ipify.org"].compactMap { WebOrigin($0) }
        /// The time between two checks of the public address.
        public var checkInterval = Duration.seconds(15)
    }
}

extension Configuration.Internet {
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
