package import HTTPCore
package import NIOCore
internal import Wire

/// Builds the `Forwarded`, `X-Forwarded-*` and `X-Real-IP` headers of one connection.
///
/// Most connections use a single host, so the lines are cached, unless a trusted proxy supplies them per request.
package struct ForwardedHeaderCache {
    private var cachedHost: [UInt8] = []
    private var cachedLines = ByteBuffer()

    package init() {}

    /// The header lines for a request. `port` is the local port that the client connected to.
    package mutating func headerLines(
        for head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo, at port: @autoclosure () -> Int?
    ) -> ByteBuffer {
        let isTrusted = client.cameThroughProxy && client.proxyTrust >= .trusted || client.connector != nil
        let range = head.host ?? 0..<0
        if !isTrusted, cachedLines.readableBytes > 0, Self.matches(range, of: bytes, cachedHost) { return cachedLines }
        if client.isBrambleNode { return Self.copyLines(head, in: bytes) }
        let text = Self.makeLines(
            head, in: bytes, of: client, host: bytes.text(range), port: port(), isTrusted: isTrusted)
        guard !isTrusted else { return text }
        cachedHost = bytes.withUnsafeBufferPointer { Array($0[range]) }
        cachedLines = text
        return text
    }

    /// Returns the header lines with `https` in `X-Forwarded-Proto`.
    static func assumingHTTPS(_ lines: ByteBuffer) -> ByteBuffer {
        let prefix = "\r\nX-Forwarded-Proto: "
        return ByteBuffer(string: String(buffer: lines).replacing(prefix + "http\r\n", with: prefix + "https\r\n"))
    }

    private static func matches(_ range: Range<Int>, of bytes: Span<UInt8>, _ host: [UInt8]) -> Bool {
        guard range.count == host.count else { return false }
        for offset in host.indices where bytes[range.lowerBound + offset] != host[offset] { return false }
        return true
    }

    /// Copies the lines that a linked home or a peer has built. The tunnel itself has no address to append.
    private static func copyLines(_ head: RequestHead, in bytes: Span<UInt8>) -> ByteBuffer {
        let names: [StaticString] = [
            "x-forwarded-for", "x-real-ip", "x-forwarded-proto", "x-forwarded-host", "x-forwarded-port", "forwarded",
        ]
        var (text, lines) = (ByteBuffer(), HeaderLineIterator(head, in: bytes))
        while let field = lines.next(in: bytes) {
            for name in names where bytes.matchesIgnoringCase(field.name, name) {
                text.write(field.line.lowerBound..<field.line.upperBound + 2, of: bytes)
            }
        }
        return text
    }

    /// Builds the header lines. Values from a trusted proxy are kept, with that proxy's address appended.
    private static func makeLines(
        _ head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo, host: String, port: Int?, isTrusted: Bool
    ) -> ByteBuffer {
        func trustedValue(_ name: StaticString) -> String? {
            // A connector passes these lists on from the visitor.
            isTrusted && client.connector == nil ? RequestHeaderFilter.joinedValues(name, head, in: bytes) : nil
        }
        // A connector isn't listed as a hop: an app that trusts one proxy would take its visitors for local ones.
        let isConnector = client.connector != nil
        let address = ((isConnector ? client.forwardedAddress : nil) ?? client.address)?.description ?? "unknown"
        let scheme = (isTrusted ? client.forwardedScheme : nil) ?? (client.isSecure ? "https" : "http")
        let defaultPort = scheme == "https" ? "443" : "80"
        // A proxy that sets one of these headers may pass the other through from the client unchecked.
        let chain = trustedValue("x-forwarded-for")
        let originalAddress = isTrusted && !isConnector ? client.forwardedAddress?.description : nil
        let publicHost = (isTrusted ? client.forwardedHost : nil) ?? host
        let earlierElements =
            (chain == nil ? trustedValue("forwarded") : nil) ?? originalAddress.map { "for=" + quoted($0) }
        let forwardedPort = isTrusted ? client.forwardedPort ?? Self.port(of: publicHost) ?? defaultPort : nil
        var text = ByteBuffer()
        text.reserveCapacity(256)
        func write(_ prefix: StaticString, _ value: String) {
            text.writeStaticString(prefix)
            text.writeString(value)
        }
        write("X-Forwarded-For: ", (chain ?? originalAddress).map { $0 + ", " + address } ?? address)
        write("\r\nX-Real-IP: ", client.forwardedAddress?.description ?? address)
        write("\r\nX-Forwarded-Proto: ", scheme)
        write("\r\nX-Forwarded-Host: ", publicHost)
        write("\r\nX-Forwarded-Port: ", forwardedPort ?? port.map(String.init) ?? defaultPort)
        if let earlier = earlierElements.map({ addingHostAndScheme($0, host: publicHost, scheme: scheme) }),
            !earlier.isEmpty
        {
            write("\r\nForwarded: ", earlier)
            write(", for=", quoted(address))
        } else {
            write("\r\nForwarded: for=", quoted(address))
        }
        write(";host=\"", sanitized(publicHost))
        write("\";proto=", scheme)
        text.writeStaticString("\r\n")
        return text
    }

    /// Adds the client's host and scheme to each `Forwarded` element that lacks them. Rack reads the last element, and
    /// Spring the first.
    private static func addingHostAndScheme(_ elements: String, host: String, scheme: String) -> String {
        elements.split(separator: ",").map { element in
            var text = String(element)
            if !text.lowercased().contains("host=") { text += ";host=\"\(sanitized(host))\"" }
            if !text.lowercased().contains("proto=") { text += ";proto=\(scheme)" }
            return text
        }.joined(separator: ",")
    }

    /// Removes the characters that would break a quoted string.
    private static func sanitized(_ host: String) -> String {
        func isSafe(_ byte: UInt8) -> Bool { byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\") }
        return host.utf8.allSatisfy(isSafe) ? host : String(decoding: host.utf8.filter(isSafe), as: UTF8.self)
    }

    /// The port in `host:port`; nil if there is none.
    private static func port(of host: String) -> String? {
        host.lastIndex(of: ":").flatMap { UInt16(host[host.index(after: $0)...]) }.map(String.init)
    }

    /// Formats an address for `for=`. An IPv6 address needs brackets and quotes (RFC 7239 §6).
    private static func quoted(_ address: String) -> String {
        address.utf8.contains(UInt8(ascii: ":")) ? "\"[\(address)]\"" : address
    }
}
