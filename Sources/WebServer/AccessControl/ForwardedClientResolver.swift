internal import Wire

/// Finds out who the visitor behind a proxy is (RFC 7239, and the fields that were there before it).
///
/// Anybody can send these fields. So they count only where the other end of the connection is trusted, and of a list of addresses only
/// the part that trusted proxies have added: the last one that is not theirs is the visitor's.
struct ForwardedVisitor {
    private let trusted: [IPNetwork]
    private let signIn: [IPNetwork]

    /// Sign-in proxies are trusted, too.
    init(trusted: [IPNetwork], signIn: [IPNetwork] = []) { (self.trusted, self.signIn) = (trusted + signIn, signIn) }

    /// The visitor whose request came over a connection.
    func visitor(_ head: RequestHead, in bytes: Span<UInt8>, over connection: Visitor) -> Visitor {
        var visitor = connection
        if head.cameThroughProxy { (visitor.cameThroughProxy, visitor.isThisNode) = (true, false) }
        guard let proxy = connection.address, isTrusted(proxy) else { return visitor }
        visitor.trust = signIn.contains { $0.contains(proxy) } ? .signIn : .trusted
        guard head.cameThroughProxy else { return visitor }
        let fields = HeadFields(head)
        var hops = 0
        // Most proxies add to this one, and pass the others on as visitors have sent them.
        if let list = fields.joined("x-forwarded-for", in: bytes) {
            let chain = list.split(separator: ",").map { Self.address(String($0)) }
            if let index = visitorIndex(in: chain) { (visitor.origin, hops) = (chain[index], chain.count - 1 - index) }
        } else if let element = fields.joined("forwarded", in: bytes).flatMap(visitorElement) {
            (visitor.origin, visitor.scheme) = (Self.address(element["for"]), element["proto"].map(Self.scheme))
            visitor.forwardedHost = element["host"]
        } else {
            for name in ["cf-connecting-ip", "x-real-ip"] as [StaticString] where visitor.origin == nil {
                visitor.origin = fields.value(of: name, in: bytes).flatMap { Self.address(bytes.text($0)) }
            }
        }
        if let scheme = Self.entry(of: fields.joined("x-forwarded-proto", in: bytes), hops: hops) {
            visitor.scheme = Self.scheme(scheme)
        }
        if let host = Self.entry(of: fields.joined("x-forwarded-host", in: bytes), hops: hops) {
            visitor.forwardedHost = host
        }
        return visitor
    }

    func isTrusted(_ address: IPAddress) -> Bool { trusted.contains { $0.contains(address) } }

    /// The last entry that isn't a trusted proxy's address. It may be no address at all: a proxy may hide it.
    private func visitorIndex(in chain: [IPAddress?]) -> Int? {
        chain.lastIndex { $0.map(isTrusted) != true } ?? chain.indices.first
    }

    /// The element of `Forwarded` that describes the visitor's own connection. Later ones fill in what it lacks.
    private func visitorElement(_ list: String) -> [String: String]? {
        let elements = Self.elements(list)
        guard let index = visitorIndex(in: elements.map { Self.address($0["for"]) }) else { return nil }
        return elements[(index + 1)...].reduce(elements[index]) { element, later in
            element.merging(later.filter { $0.key != "for" }) { first, _ in first }
        }
    }

    /// Some proxies append to `X-Forwarded-Proto` and `-Host`. The visitor's entry is the one before those of `hops` further
    /// proxies. Earlier ones may be forged.
    private static func entry(of list: String?, hops: Int) -> String? {
        list?.split(separator: ",").suffix(hops + 1).first.map { $0.filter { $0 != " " && $0 != "\t" } }
    }

    /// Traefik writes `wss` for a WebSocket over TLS.
    private static func scheme(_ text: String) -> String {
        ["https", "wss"].contains(text.lowercased()) ? "https" : "http"
    }

    /// The parameters of each element of `Forwarded`.
    private static func elements(_ list: String) -> [[String: String]] {
        list.split(separator: ",").map { element in
            var parameters: [String: String] = [:]
            for pair in element.split(separator: ";") {
                let parts = pair.split(separator: "=", maxSplits: 1).map { $0.filter { !" \t\"".contains($0) } }
                if parts.count == 2 { parameters[parts[0].lowercased()] = parts[1] }
            }
            return parameters
        }
    }

    /// An address as these fields have it: perhaps with a port, and with brackets if it is an IPv6 one.
    private static func address(_ text: String?) -> IPAddress? {
        guard var text = text?.filter({ !" \t\"".contains($0) }) else { return nil }
        if text.first == "[" {
            text = String(text.dropFirst().prefix { $0 != "]" })
        } else if text.count(where: { $0 == ":" }) == 1 {
            text = String(text.prefix { $0 != ":" })
        }
        return IPAddress(text)?.unmapped
    }
}
