internal import Balancing
internal import NIOCore
internal import Wire

/// A request as an app gets it.
///
/// Each line that belongs to the visitor's connection alone is left out, and what the app is told of the visitor comes from this server:
/// nobody can forge it.
struct AppRequest {
    /// All up to the empty line, with it.
    let head: ByteBuffer
    /// The path and the query in it, and the value of `Host`.
    private let target: Range<Int>
    private let host: Range<Int>
    /// The visitor's password, if it was for this node: nobody else is to learn it.
    private let password: Range<Int>
    let body: RequestBody
    /// Whether only the answer's head is wanted.
    let isHead: Bool
    /// Whether it does no harm if the app gets it twice (RFC 9110 §9.2.2).
    let isRepeatable: Bool
    /// The protocol to which the visitor wants to change, such as `websocket`.
    let upgrade: String?
    /// Stands for the visitor where one copy is to answer all that this one asks.
    let visitor: UInt64
    /// Through how many clusters it has come already that pass requests on to others.
    let passings: Int
    /// Whether the visitor needed a password of this node for it.
    let isGuarded: Bool

    /// A request that has come through more may be on its way in a circle.
    static let mostPassings = 3

    /// `introduction` tells who the visitor is.
    init(
        _ head: RequestHead, in bytes: Span<UInt8>, of visitor: Visitor, introduction: ByteBuffer, for errand: AppErrand
    ) {
        let app = errand.app.route
        isGuarded = errand.isGuarded
        let fields = AppRequestFields(head, in: bytes)
        let start = FieldLines.beginning(of: bytes)
        let method = start..<(bytes.firstIndex(of: UInt8(ascii: " "), in: start..<head.length) ?? start)
        upgrade = head.minorVersion > 0 && head.body == .none ? fields.upgrade : nil
        (body, isHead) = (head.body, head.method == .head)
        let isPlain = Self.isOne(of: ["GET", "HEAD", "OPTIONS"], method, in: bytes)
        isRepeatable = isPlain || Self.isOne(of: ["PUT", "DELETE"], method, in: bytes)
        self.visitor = app.balance == .sticky ? Self.number(visitor.origin ?? visitor.address) : 0
        var text = ByteBuffer()
        text.reserveCapacity(head.length + introduction.readableBytes + 128)
        text.write(method, of: bytes)
        text.writeStaticString(" ")
        target = Self.write(to: &text) { text in
            if let wanted = errand.target {
                text.writeString(wanted)
            } else {
                let path = errand.stripped?.rest(of: head.path, in: bytes) ?? head.path
                if path.isEmpty || bytes[path.lowerBound] != UInt8(ascii: "/") { text.writeStaticString("/") }
                text.write(path, of: bytes)
                text.write(head.query, of: bytes)
            }
        }
        text.writeStaticString(" HTTP/1.1\r\nHost: ")
        host = Self.write(to: &text) { text in
            if let host = head.host, !host.isEmpty {
                text.write(host, of: bytes)
            } else {
                text.writeStaticString("localhost")
            }
        }
        text.writeStaticString("\r\n")
        // Tokens of other kinds are never for this node.
        let secret =
            errand.hidesPassword
            ? AppRequestFields.joined("authorization", head, in: bytes).flatMap {
                $0.lowercased().hasPrefix("basic") ? $0 : nil
            } : nil
        // Other people's servers don't learn who has signed in here.
        let trust = app.isOutside ? min(visitor.trust, .trusted) : visitor.trust
        passings = Self.writeFields(
            head, in: bytes, fields, from: trust, origin: visitor.origin, but: secret == nil ? nil : "authorization",
            to: &text)
        text.writeImmutableBuffer(introduction)
        let outer = head.cameThroughProxy ? visitor.forwardedPrefix(head, in: bytes) : nil
        if outer != nil || errand.stripped != nil {
            text.writeString("X-Forwarded-Prefix: \(outer ?? "")\(errand.stripped?.encoded ?? "")\r\n")
        }
        switch head.body {
        case .none: if !isPlain { text.writeStaticString("Content-Length: 0\r\n") }
        case .length(let length): text.writeContentLength(length)
        case .chunked, .untilEnd: text.writeStaticString("Transfer-Encoding: chunked\r\n")
        }
        if let upgrade { text.writeString("Connection: Upgrade\r\nUpgrade: \(upgrade)\r\n") }
        password = Self.write(to: &text) { text in
            if let value = secret { text.writeString("Authorization: \(value)\r\n") }
        }
        text.writeStaticString("\r\n")
        self.head = text
    }

    /// A request with this head, and without a body.
    init(asking head: ByteBuffer) {
        (self.head, target, host, password) = (head, 0..<0, 0..<0, 0..<0)
        (body, isHead, isRepeatable, upgrade, visitor, passings) = (.none, false, true, nil, 0, 0)
        isGuarded = false
    }

    /// The head for a web server outside the cluster. It is asked by its own name, and not told a password that was for this node.
    func head(for outside: OutsideHost) -> ByteBuffer {
        var text = ByteBuffer()
        text.reserveCapacity(head.readableBytes + 64)
        let bytes = head.readableBytesUInt8Span
        text.write(0..<target.lowerBound, of: bytes)
        text.writeString(outside.origin.path)
        text.write(target.lowerBound..<host.lowerBound, of: bytes)
        text.writeString(outside.origin.authority)
        text.write(host.upperBound..<password.lowerBound, of: bytes)
        text.writeStaticString("CDN-Loop: bramble\r\n")
        text.write(password.upperBound..<bytes.count, of: bytes)
        return text
    }

    /// Writes what comes from the visitor, but for the field `left`. Returns how often the request has been passed on by a cluster.
    private static func writeFields(
        _ head: RequestHead, in bytes: Span<UInt8>, _ fields: AppRequestFields, from trust: ProxyTrust,
        origin: IPAddress?,
        but left: StaticString?, to text: inout ByteBuffer
    ) -> Int {
        var (passings, lines, taken) = (0, FieldLines(head, in: bytes), 0..<0)
        while let field = lines.next(in: bytes) {
            if field.name.count == 8, bytes.matchesIgnoringCase(field.name, "cdn-loop") {
                var elements = ListElements(field.value)
                while let element = elements.next(in: bytes) {
                    if bytes.matchesIgnoringCase(element, "bramble") { passings += 1 }
                }
            }
            let isLeft = left.map { bytes.matchesIgnoringCase(field.name, $0) } ?? false
            guard !isLeft, fields.isForApp(field, in: bytes, from: trust, origin: origin) else { continue }
            if field.name.count == 6, bytes.matchesIgnoringCase(field.name, "cookie"),
                let others = DraftCookie.others(in: field.value, of: bytes)
            {
                if !others.isEmpty { text.writeBytes("Cookie: ".utf8 + others + "\r\n".utf8) }
                continue
            }
            // Lines that follow each other are copied at once.
            if taken.upperBound != field.line.lowerBound {
                text.write(taken, of: bytes)
                taken = field.line.lowerBound..<field.line.lowerBound
            }
            taken = taken.lowerBound..<field.line.upperBound + 2
        }
        text.write(taken, of: bytes)
        return passings
    }

    /// Where in the text it is that `part` writes.
    private static func write(to text: inout ByteBuffer, _ part: (inout ByteBuffer) -> Void) -> Range<Int> {
        let start = text.writerIndex
        part(&text)
        return start..<text.writerIndex
    }

    private static func isOne(of names: [StaticString], _ method: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        for name in names where bytes.matches(method, name) { return true }
        return false
    }

    private static func number(_ address: IPAddress?) -> UInt64 {
        (address?.bytes ?? []).reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
