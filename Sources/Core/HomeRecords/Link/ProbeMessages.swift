public import Wire

/// What a visitor's request to one port of a home gets. The raw values are part of the protocol and of JSON.
public enum ProbeResult: String, Codable, CaseIterable, Sendable {
    /// The home answers that it serves.
    case serving
    /// The home answers that it can't serve.
    case notServing = "not_serving"
    /// Another cluster answers.
    case otherCluster = "other_cluster"
    /// Something answers that isn't Bramble, such as a router's own page.
    case otherServer = "other_server"
    /// The connection is refused or rejected.
    case refused
    /// Nothing answers in time.
    case timedOut = "timed_out"
    /// The TLS handshake fails.
    case tlsFailed = "tls_failed"
    /// The certificate isn't valid for the name.
    case untrustedCertificate = "untrusted_certificate"
    /// The prober can't or may not send the request.
    case notProbed = "not_probed"

    /// Whether the request has reached a node of the home.
    public var hasArrived: Bool { self == .serving || self == .notServing }
}

/// Asks another home to probe the sender's public addresses.
///
/// The request names no port and no path, so it can't make the other home send anything but the health request.
public struct ProbeRequest: Hashable, Sendable {
    /// The ports that are probed at each address: HTTP and HTTPS.
    public static let ports: [UInt16] = [80, 443]

    /// The site's name, for `Host` and SNI; nil to use the address.
    public var host: HostName?
    /// At most one address of each family.
    public var addresses: [IPAddress]

    /// Creates a request.
    public init(host: HostName?, addresses: [IPAddress]) { (self.host, self.addresses) = (host, addresses) }

    /// Decodes a request. Trailing bytes are left to later versions.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        let name = try reader.readString()
        (host, addresses) = (HostName(name), [])
        guard host != nil || name.isEmpty else { throw .badValue }
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            let address = try reader.readSocketAddress().ip
            guard !addresses.contains(where: { $0.isIPv4 == address.isIPv4 }) else { throw .badValue }
            addresses.append(address)
        }
    }

    /// The request's bytes.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeString(host?.description ?? "")
        writer.writeInteger(UInt8(clamping: addresses.count))
        for address in addresses { writer.writeSocketAddress(SocketAddress(ip: address, port: 0)) }
        return writer.bytes
    }

    /// Each port of each address, in the order of the response.
    public var targets: [SocketAddress] {
        addresses.flatMap { ip in Self.ports.map { SocketAddress(ip: ip, port: $0) } }
    }

    /// Encodes the results for the targets.
    public static func response(_ results: [ProbeResult]) -> [UInt8] {
        var writer = ByteWriter()
        for result in results { writer.writeString(result.rawValue) }
        return writer.bytes
    }

    /// Decodes a result for each target. One that is missing or unknown is `notProbed`.
    public func results(in response: [UInt8]) -> [ProbeResult] {
        var reader = ByteReader(response)
        return targets.map { _ in (try? reader.readString()).flatMap(ProbeResult.init(rawValue:)) ?? .notProbed }
    }
}
