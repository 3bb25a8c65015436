internal import HTTPCore
internal import Wire

extension Visit {
    /// The number of bytes of a path or referrer that are kept.
    private static let maxNameLength = 120

    /// Derives a visit from a request and its response; nil unless it is a page view or a 404.
    init?(_ head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo, _ response: ResponseHead, salt: UInt64) {
        guard head.method == .get, head.targetForm == .path else { return nil }
        switch response.status {
        case .ok where response.isHTML: break
        // Showing a page from the browser's cache is a view too.
        case .notModified where response.isHTML: break
        case .notFound: isNotFound = true
        default: return nil
        }
        guard let address = client.forwardedAddress ?? client.address else { return nil }
        path = Self.path(head.path, in: bytes)
        if isNotFound {
            if StatusEndpoints.contains(path) { return nil }
        } else if path.hasSuffix(".html") {
            // The same page is also served without the extension.
            path.removeLast(path.hasSuffix("/index.html") ? 10 : 5)
        }
        self.visitorHash = Self.hash(of: address, salt)
        isVisitorKnown = client.forwardedAddress != nil || !client.cameThroughProxy
        if !isNotFound { referrer = Self.referrer(of: head, in: bytes) }
    }

    /// The normalized path, so that each page has one name. The query is omitted because it may be private.
    private static func path(_ path: Range<Int>, in bytes: Span<UInt8>) -> String {
        if case .path(let path) = DecodedPath(path, of: bytes) { return truncated(path) }
        return truncated(bytes.percentEncodedText(path))
    }

    private static func truncated(_ name: String) -> String {
        name.utf8.count <= maxNameLength ? name : String(decoding: name.utf8.prefix(maxNameLength), as: UTF8.self) + "…"
    }

    /// A salted hash of the client's network, because one IPv6 client has many addresses.
    private static func hash(of address: IPAddress, _ salt: UInt64) -> UInt64 {
        let (high, low): (UInt64, UInt64) =
            switch address.clientNetwork {
            case .v4(let number): (4, UInt64(number))
            case .v6(let high, let low): (high, low)
            }
        var first = SeededGenerator(seed: salt ^ high)
        var second = SeededGenerator(seed: first.next() ^ low)
        return second.next()
    }

    /// The referring page on another website, without scheme, query and fragment.
    private static func referrer(of head: RequestHead, in bytes: Span<UInt8>) -> String? {
        guard let value = head.referrer else { return nil }
        let scheme = ["https://", "http://"].first { (prefix: StaticString) in
            value.count > prefix.utf8CodeUnitCount
                && bytes.matchesIgnoringCase(value.prefix(prefix.utf8CodeUnitCount), prefix)
        }
        guard let scheme else { return nil }
        let start = value.lowerBound + scheme.utf8CodeUnitCount
        var end = start
        while end < value.upperBound, bytes[end] != UInt8(ascii: "?"), bytes[end] != UInt8(ascii: "#") { end += 1 }
        let slash = bytes.firstIndex(of: UInt8(ascii: "/"), in: start..<end) ?? end
        // Strip the userinfo before an `@`, which may contain a password.
        let host = ((start..<slash).last { bytes[$0] == UInt8(ascii: "@") }.map { $0 + 1 } ?? start)..<slash
        guard !host.isEmpty, !isSameHost(host, head, in: bytes) else { return nil }
        let path = slash + 1 < end ? bytes.percentEncodedText(slash..<end) : ""
        return truncated(bytes.percentEncodedText(host).lowercased() + path)
    }

    /// Whether `host` is the requested host. If a proxy has rewritten `Host`, `Sec-Fetch-Site` decides.
    private static func isSameHost(_ host: Range<Int>, _ head: RequestHead, in bytes: Span<UInt8>) -> Bool {
        if let requested = head.host, requested.count == host.count,
            zip(requested, host).allSatisfy({ bytes[$0].lowercased == bytes[$1].lowercased })
        {
            return true
        }
        return HeaderLookup(head).value(of: "sec-fetch-site", in: bytes)
            .map { bytes.matchesIgnoringCase($0, "same-origin") } ?? false
    }
}
