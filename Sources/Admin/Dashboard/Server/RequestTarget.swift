internal import Wire

/// The decoded path and query of a request.
struct RequestTarget: Hashable, Sendable {
    /// The path's segments. An encoded slash stays inside its segment.
    let segments: [String]
    /// The query's parameters. Of a repeated name, the first value counts.
    let query: [String: String]

    /// The max length of the encoded target, in bytes.
    static let maxLength = 8 << 10

    /// Parses a target in origin form (RFC 9112 §3.2.1); nil if it is too long, or isn't percent-encoded UTF-8.
    init?(_ text: String) {
        let bytes = Array(text.utf8)
        guard bytes.first == UInt8(ascii: "/"), bytes.count <= Self.maxLength else { return nil }
        let (path, rest) = Self.split(bytes.dropFirst(), at: "?")
        var segments: [String] = []
        for encoded in path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
            guard let segment = Self.decode(encoded) else { return nil }
            segments.append(segment)
        }
        var query: [String: String] = [:]
        for pair in rest.split(separator: UInt8(ascii: "&")) {
            let parts = Self.split(pair, at: "=")
            guard let name = Self.decode(parts.0, isForm: true), let value = Self.decode(parts.1, isForm: true)
            else { return nil }
            query[name] = query[name] ?? value
        }
        (self.segments, self.query) = (segments, query)
    }

    /// Returns the path parameters if the path matches a route's, such as `/api/nodes/{node}`.
    func match(_ pattern: String) -> [String: String]? {
        let parts = pattern.split(separator: "/")
        guard parts.count == segments.count else { return nil }
        var parameters: [String: String] = [:]
        for (part, segment) in zip(parts, segments) {
            if part.hasPrefix("{"), !segment.isEmpty {
                parameters[String(part.dropFirst().dropLast())] = segment
            } else if part != segment {
                return nil
            }
        }
        return parameters
    }

    private static func split(_ bytes: ArraySlice<UInt8>, at separator: Unicode.Scalar)
        -> (ArraySlice<UInt8>, ArraySlice<UInt8>)
    {
        guard let index = bytes.firstIndex(of: UInt8(ascii: separator)) else { return (bytes, []) }
        return (bytes[..<index], bytes[(index + 1)...])
    }

    private static func decode(_ encoded: ArraySlice<UInt8>, isForm: Bool = false) -> String? {
        let decoded = PercentDecoded(encoded, isForm: isForm)
        return decoded.bytes.contains(0) ? nil : decoded.text
    }
}
