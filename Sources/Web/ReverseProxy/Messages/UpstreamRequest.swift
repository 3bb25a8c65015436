internal import Balancing
internal import HTTPCore
internal import NIOCore
package import SiteRules
internal import Wire

/// A client's request, rewritten for the upstream.
///
/// Hop-by-hop headers are removed. This server writes the headers that describe the client, so they can't be forged.
package struct UpstreamRequest {
    /// The serialized head, including the empty line that ends it.
    let head: ByteBuffer
    /// The ranges in `head` of the request target (path and query) and of the `Host` value.
    private let targetRange: Range<Int>
    private let hostRange: Range<Int>
    /// The range of the `Authorization` line if it may hold a password for this node. External servers don't get it.
    private let authorizationRange: Range<Int>
    /// The range of the prefix that this node has stripped from the path, in the value of `X-Forwarded-Prefix`.
    private let strippedPrefixRange: Range<Int>
    /// Whether a linked home has sent the request, because this home is the app's backup.
    let isFromHome: Bool
    let body: BodyFraming
    package let isHeadRequest: Bool
    /// Whether the method is idempotent, so that the request is safe to retry (RFC 9110 §9.2.2).
    let isIdempotent: Bool
    /// The protocol that the client wants to upgrade to, such as `websocket`.
    let upgrade: String?
    /// The client's address for load balancing, as a trusted proxy or a tunnel reports it.
    let clientAddress: IPAddress?
    /// How many Bramble clusters have already forwarded the request, according to `CDN-Loop`.
    let hopCount: Int
    /// Whether this node required a password for the request.
    let isPasswordProtected: Bool
    /// The fields from `_headers` for this node's own error page, in case the exchange fails.
    package let errorHeaders: [HeaderChanges.Field]

    /// At this hop count, the request is assumed to be in a forwarding loop.
    static let maxHopCount = 3

    /// Rewrites a client's request. `forwardedHeaders` holds the header lines that describe the client.
    init(
        _ head: borrowing RequestHead, in bytes: Span<UInt8>, of client: borrowing ClientInfo,
        forwardedHeaders: ByteBuffer,
        for proxyTarget: borrowing ProxyTarget
    ) {
        let app = proxyTarget.app.route
        (isPasswordProtected, errorHeaders) = (proxyTarget.isPasswordProtected, proxyTarget.errorHeaders)
        let filter = RequestHeaderFilter(head, in: bytes)
        let start = HeaderLineIterator.requestLineOffset(of: bytes)
        let method = start..<(bytes.firstIndex(of: UInt8(ascii: " "), in: start..<head.length) ?? start)
        upgrade = head.minorVersion > 0 && head.body == .none ? filter.upgrade : nil
        (body, isHeadRequest) = (head.body, head.method == .head)
        let isSafeMethod = Self.isMethod(method, oneOf: ["GET", "HEAD", "OPTIONS"], in: bytes)
        isIdempotent = isSafeMethod || Self.isMethod(method, oneOf: ["PUT", "DELETE"], in: bytes)
        clientAddress = client.forwardedAddress ?? client.address
        var buffer = ByteBuffer()
        buffer.reserveCapacity(head.length + forwardedHeaders.readableBytes + 128)
        buffer.write(method, of: bytes)
        buffer.writeStaticString(" ")
        // No closure captures `head` or `proxyTarget`, which would copy them for every request.
        let targetStart = buffer.writerIndex
        if let rewrittenTarget = proxyTarget.rewrittenTarget {
            buffer.writeString(rewrittenTarget)
        } else {
            let fullPath = head.path
            let path = proxyTarget.strippedPrefix?.remainder(of: fullPath, in: bytes) ?? fullPath
            if path.isEmpty || bytes[path.lowerBound] != UInt8(ascii: "/") { buffer.writeStaticString("/") }
            buffer.write(path, of: bytes)
            buffer.write(head.query, of: bytes)
        }
        targetRange = targetStart..<buffer.writerIndex
        buffer.writeStaticString(" HTTP/1.1\r\nHost: ")
        let hostStart = buffer.writerIndex
        if let host = head.host, !host.isEmpty {
            buffer.write(host, of: bytes)
        } else {
            buffer.writeStaticString("localhost")
        }
        hostRange = hostStart..<buffer.writerIndex
        buffer.writeStaticString("\r\n")
        // Only Basic credentials can be meant for this node.
        let basicCredentials =
            proxyTarget.mayContainNodePassword
            ? RequestHeaderFilter.joinedValues("authorization", head, in: bytes).flatMap {
                $0.lowercased().hasPrefix("basic") ? $0 : nil
            } : nil
        // Identity headers are not forwarded to external servers.
        let trust = app.isExternal ? min(client.proxyTrust, .trusted) : client.proxyTrust
        hopCount = Self.writeFields(
            head, in: bytes, filter, from: trust, client: client,
            excluding: basicCredentials == nil ? nil : "authorization",
            keepsDraftCookie: app.isSiteRelay, to: &buffer)
        buffer.writeImmutableBuffer(
            proxyTarget.assumesHTTPS ? ForwardedHeaderCache.assumingHTTPS(forwardedHeaders) : forwardedHeaders)
        let outerPrefix = head.cameThroughProxy ? client.forwardedPrefix(head, in: bytes) : nil
        var prefixRange = buffer.writerIndex..<buffer.writerIndex
        if outerPrefix != nil || proxyTarget.strippedPrefix != nil {
            buffer.writeStaticString("X-Forwarded-Prefix: ")
            buffer.writeString(outerPrefix ?? "")
            let length = buffer.writeString(proxyTarget.strippedPrefix?.encoded ?? "")
            prefixRange = buffer.writerIndex - length..<buffer.writerIndex
            buffer.writeStaticString("\r\n")
        }
        (strippedPrefixRange, isFromHome) = (prefixRange, client.isLinkedHome)
        switch head.body {
        case .none: if !isSafeMethod { buffer.writeStaticString("Content-Length: 0\r\n") }
        case .length(let length): buffer.writeContentLength(length)
        case .chunked, .untilEndOfStream: buffer.writeStaticString("Transfer-Encoding: chunked\r\n")
        }
        if let upgrade { buffer.writeString("Connection: Upgrade\r\nUpgrade: \(upgrade)\r\n") }
        let authorizationStart = buffer.writerIndex
        if let value = basicCredentials { buffer.writeString("Authorization: \(value)\r\n") }
        authorizationRange = authorizationStart..<buffer.writerIndex
        buffer.writeStaticString("\r\n")
        self.head = buffer
    }

    /// Creates a bodiless request from a serialized head.
    init(serialized head: ByteBuffer) {
        (self.head, targetRange, hostRange, authorizationRange) = (head, 0..<0, 0..<0, 0..<0)
        (body, isHeadRequest, isIdempotent, upgrade, clientAddress, hopCount) = (.none, false, true, nil, nil, 0)
        (isPasswordProtected, errorHeaders, strippedPrefixRange, isFromHome) = (false, [], 0..<0, false)
    }

    /// The head for a linked home. It has the whole path again, because that home routes it and checks access, too.
    var headForHome: ByteBuffer {
        guard !strippedPrefixRange.isEmpty else { return head }
        var buffer = ByteBuffer()
        let bytes = head.readableBytesUInt8Span
        buffer.reserveCapacity(bytes.count)
        buffer.write(0..<targetRange.lowerBound, of: bytes)
        buffer.write(strippedPrefixRange, of: bytes)
        buffer.write(targetRange.lowerBound..<strippedPrefixRange.lowerBound, of: bytes)
        buffer.write(strippedPrefixRange.upperBound..<bytes.count, of: bytes)
        return buffer
    }

    /// The head for an external server: with that server's path and `Host`, and without a password meant for this node.
    func head(for external: ExternalHost) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(head.readableBytes + 64)
        let bytes = head.readableBytesUInt8Span
        buffer.write(0..<targetRange.lowerBound, of: bytes)
        buffer.writeString(external.origin.path)
        buffer.write(targetRange.lowerBound..<hostRange.lowerBound, of: bytes)
        buffer.writeString(external.origin.authority)
        buffer.write(hostRange.upperBound..<authorizationRange.lowerBound, of: bytes)
        buffer.writeStaticString("CDN-Loop: bramble\r\n")
        buffer.write(authorizationRange.upperBound..<bytes.count, of: bytes)
        return buffer
    }

    /// Copies the client's forwardable headers, except `excludedName`. Returns the hop count from `CDN-Loop`.
    private static func writeFields(
        _ head: RequestHead, in bytes: Span<UInt8>, _ filter: RequestHeaderFilter, from trust: ProxyTrust,
        client: ClientInfo,
        excluding excludedName: StaticString?, keepsDraftCookie: Bool, to buffer: inout ByteBuffer
    ) -> Int {
        var (hops, lines, pendingLines) = (0, HeaderLineIterator(head, in: bytes), 0..<0)
        while let field = lines.next(in: bytes) {
            if field.name.count == 8, bytes.matchesIgnoringCase(field.name, "cdn-loop") {
                var elements = HeaderListIterator(field.value)
                while let element = elements.next(in: bytes) {
                    if bytes.matchesIgnoringCase(element, "bramble") { hops += 1 }
                }
            }
            let isExcluded = excludedName.map { bytes.matchesIgnoringCase(field.name, $0) } ?? false
            guard !isExcluded, filter.shouldForward(field, in: bytes, from: trust, client: client) else { continue }
            if field.name.count == 6, !keepsDraftCookie, bytes.matchesIgnoringCase(field.name, "cookie"),
                let otherCookies = DraftCookie.otherCookies(in: field.value, of: bytes)
            {
                if !otherCookies.isEmpty { buffer.writeBytes("Cookie: ".utf8 + otherCookies + "\r\n".utf8) }
                continue
            }
            // Consecutive lines are copied in one write.
            if pendingLines.upperBound != field.line.lowerBound {
                buffer.write(pendingLines, of: bytes)
                pendingLines = field.line.lowerBound..<field.line.lowerBound
            }
            pendingLines = pendingLines.lowerBound..<field.line.upperBound + 2
        }
        buffer.write(pendingLines, of: bytes)
        return hops
    }

    private static func isMethod(_ method: Range<Int>, oneOf names: [StaticString], in bytes: Span<UInt8>) -> Bool {
        for name in names where bytes.matches(method, name) { return true }
        return false
    }
}
