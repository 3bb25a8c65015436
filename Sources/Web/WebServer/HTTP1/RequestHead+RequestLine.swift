internal import HTTPCore

extension RequestHead {
    /// Parses `method SP target SP version` (RFC 9112 §3), allowing only single spaces. Returns nil if it is valid.
    mutating func parseRequestLine(_ line: Range<Int>, of bytes: Span<UInt8>) -> RequestRejection? {
        let space = UInt8(ascii: " ")
        guard let first = bytes.firstIndex(of: space, in: line),
            let second = bytes.firstIndex(of: space, in: first + 1..<line.upperBound)
        else { return .badRequest(.requestLine) }
        let target = first + 1..<second
        guard parseMethod(line.lowerBound..<first, of: bytes) else { return .badRequest(.requestLine) }
        guard !target.isEmpty, Self.isValidTarget(target, of: bytes) else { return .badRequest(.target) }
        if let rejection = parseVersion(second + 1..<line.upperBound, of: bytes) { return rejection }
        let isConnect = bytes.matches(line.lowerBound..<first, "CONNECT")
        return parseTarget(target, of: bytes, isConnect: isConnect) ? nil : .badRequest(.target)
    }

    /// Sets `method`. Returns false if the name isn't a token.
    private mutating func parseMethod(_ name: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        guard !name.isEmpty else { return false }
        for index in name where !bytes[index].isTokenCharacter { return false }
        method = Self.method(name, of: bytes)
        return true
    }

    private static func method(_ name: Range<Int>, of bytes: Span<UInt8>) -> RequestMethod {
        if bytes.matches(name, "GET") { return .get }
        if bytes.matches(name, "HEAD") { return .head }
        if bytes.matches(name, "OPTIONS") { return .options }
        if bytes.matches(name, "POST") || bytes.matches(name, "PUT") { return .postOrPut }
        if bytes.matches(name, "DELETE") || bytes.matches(name, "PATCH") || bytes.matches(name, "TRACE")
            || bytes.matches(name, "CONNECT")
        {
            return .notAllowed
        }
        return .unknown
    }

    /// Allows any byte except whitespace, control characters and `#`.
    ///
    /// RFC 3986 is stricter, but browsers send `|`, `{` or `^` unescaped, and old clients send UTF-8. That is harmless,
    /// because a path is only looked up.
    private static func isValidTarget(_ target: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        for index in target where bytes[index] <= 0x20 || bytes[index] == 0x7F || bytes[index] == UInt8(ascii: "#") {
            return false
        }
        return true
    }

    /// Accepts HTTP/1.0, HTTP/1.1, and any later 1.x, which is treated as 1.1 (RFC 9110 §2.5).
    private mutating func parseVersion(_ version: Range<Int>, of bytes: Span<UInt8>) -> RequestRejection? {
        let start = version.lowerBound
        guard version.count == 8, bytes.matches(start..<start + 5, "HTTP/"), bytes[start + 5].isDigit,
            bytes[start + 6] == UInt8(ascii: "."), bytes[start + 7].isDigit
        else { return .badRequest(.requestLine) }
        guard bytes[start + 5] == UInt8(ascii: "1") else { return .versionNotSupported }
        minorVersion = bytes[start + 7] - UInt8(ascii: "0")
        return nil
    }

    /// Parses the four target forms of RFC 9112 §3.2. Returns false if the target is malformed.
    private mutating func parseTarget(_ target: Range<Int>, of bytes: Span<UInt8>, isConnect: Bool) -> Bool {
        if isConnect {
            targetForm = .authority
            return Authority.isValid(target, of: bytes) && bytes.firstIndex(of: UInt8(ascii: ":"), in: target) != nil
        }
        if bytes[target.lowerBound] == UInt8(ascii: "/") {
            splitPath(target, of: bytes)
            return true
        }
        if bytes.matches(target, "*") {
            targetForm = .asterisk
            return method == .options
        }
        return parseAbsoluteForm(target, of: bytes)
    }

    /// Parses `http://host/path?query`. Returns false if the target is malformed.
    private mutating func parseAbsoluteForm(_ target: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        let start = target.lowerBound
        let schemeLength: Int
        if target.count > 7, bytes.matchesIgnoringCase(start..<start + 7, "http://") {
            schemeLength = 7
        } else if target.count > 8, bytes.matchesIgnoringCase(start..<start + 8, "https://") {
            schemeLength = 8
        } else {
            return false
        }
        var end = start + schemeLength
        while end < target.upperBound, bytes[end] != UInt8(ascii: "/"), bytes[end] != UInt8(ascii: "?") { end += 1 }
        let authority = start + schemeLength..<end
        guard !authority.isEmpty, Authority.isValid(authority, of: bytes) else { return false }
        // The target's authority overrides the `Host` header (RFC 9112 §3.2.2).
        (host, hasHostInTarget) = (authority, true)
        splitPath(end..<target.upperBound, of: bytes)
        return true
    }

    private mutating func splitPath(_ target: Range<Int>, of bytes: Span<UInt8>) {
        let end = bytes.firstIndex(of: UInt8(ascii: "?"), in: target) ?? target.upperBound
        path = target.lowerBound..<end
        query = end..<target.upperBound
    }
}

/// Validates `host` or `host:port` in a `Host` header or a request target (RFC 9110 §7.2, RFC 3986 §3.2).
enum Authority {
    /// Whether the authority has only valid characters, at most one port, and brackets only around an IPv6 address.
    static func isValid(_ range: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        var index = range.lowerBound
        if index < range.upperBound, bytes[index] == UInt8(ascii: "[") {
            guard let end = bytes.firstIndex(of: UInt8(ascii: "]"), in: range), end > index + 1 else { return false }
            for inside in index + 1..<end
            where bytes[inside] != UInt8(ascii: ":") && !isHostCharacter(bytes[inside]) { return false }
            index = end + 1
        } else {
            while index < range.upperBound, isHostCharacter(bytes[index]) { index += 1 }
        }
        if index == range.upperBound { return true }
        guard bytes[index] == UInt8(ascii: ":") else { return false }
        for digit in index + 1..<range.upperBound where !bytes[digit].isDigit { return false }
        return range.upperBound - index <= 6
    }

    /// Unreserved characters, sub-delimiters and `%` (RFC 3986 §3.2.2). `@` is excluded, because HTTP forbids userinfo.
    private static func isHostCharacter(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
            UInt8(ascii: "~"), UInt8(ascii: "!"), UInt8(ascii: "$"), UInt8(ascii: "%")...UInt8(ascii: ","),
            UInt8(ascii: ";"), UInt8(ascii: "="):
            true
        default: false
        }
    }
}
