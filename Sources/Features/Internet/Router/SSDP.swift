internal import Wire

/// An HTTP URL on the gateway. Routers can't make a node send requests to any other host.
struct GatewayURL: Hashable, Sendable {
    /// The gateway's address, and the port.
    let address: SocketAddress
    /// The path and query, in visible ASCII.
    let path: String

    private static let maxLength = 512

    /// Parses an absolute URL; nil unless its scheme is `http` and its host is `gateway`.
    init?(_ text: some StringProtocol, gateway: IPAddress) {
        guard text.prefix(7).lowercased() == "http://", text.utf8.count <= Self.maxLength,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { return nil }
        let authority = text.dropFirst(7).prefix { $0 != "/" }
        guard let address = SocketAddress(String(authority), defaultPort: 80), address.ip == gateway, address.port != 0
        else { return nil }
        let path = text.dropFirst(7 + authority.count)
        (self.address, self.path) = (address, path.isEmpty ? "/" : String(path))
    }

    /// Resolves a reference against this URL. Like other clients, it takes a relative path from the root.
    func resolving(_ reference: String) -> GatewayURL? {
        let isAbsolute = reference.prefix { $0 != "/" }.hasSuffix(":")
        let prefix = isAbsolute ? "" : "http://\(address)" + (reference.hasPrefix("/") ? "" : "/")
        return GatewayURL(prefix + reference, gateway: address.ip)
    }
}

/// The discovery protocol of UPnP (UPnP Device Architecture 1.1, §1.3).
enum SSDP {
    /// The multicast group, 239.255.255.250.
    static let group = SocketAddress(ip: .v4(0xEFFF_FFFA), port: 1900)

    /// The search for a gateway. One of version 2 answers it too.
    static let search = Array(
        """
        M-SEARCH * HTTP/1.1\r
        HOST: \(group)\r
        MAN: "ssdp:discover"\r
        MX: 1\r
        ST: urn:schemas-upnp-org:device:InternetGatewayDevice:1\r
        \r

        """.utf8)

    /// The URL of the device description in a search response; nil if it is invalid or not on `gateway`.
    static func location(in response: [UInt8], gateway: IPAddress) -> GatewayURL? {
        let lines = response.split { $0 == 10 || $0 == 13 }.map { String(decoding: $0, as: UTF8.self) }
        guard let status = lines.first?.split(separator: " "), status.count >= 2, status[0].hasPrefix("HTTP/1."),
            status[1] == "200", let line = lines.first(where: { $0.prefix(9).lowercased() == "location:" })
        else { return nil }
        return GatewayURL(line.dropFirst(9).filter { !$0.isWhitespace }, gateway: gateway)
    }
}
