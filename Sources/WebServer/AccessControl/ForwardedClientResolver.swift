internal import Wire

/// Finds out who the visitor behind a proxy is (RFC 7239, and the fields that were there before it).
///
/// Anybody can send these fields. So they count only where the other end of the connection is trusted, and of a list of addresses only
/// the part that trusted proxies have added: the last one that is not theirs is the visitor's.
struct ForwardedClientResolver {
    private let trusted: [IPNetwork]
    private let signIn: [IPNetwork]

    /// Sign-in proxies are trusted, too.
    init(trusted: [IPNetwork], signIn: [IPNetwork] = []) { (self.trusted, self.signIn) = (trusted + signIn, signIn) }

    /// The visitor whose request came over a connection.
    func resolve(_ head: RequestHead, in bytes: Span<UInt8>, over connection: ClientInfo) -> ClientInfo {
        var client = connection
        if head.cameThroughProxy { (client.cameThroughProxy, client.isThisNode) = (true, false) }
        guard let proxy = connection.address, isTrusted(proxy) else { return client }
        client.proxyTrust = signIn.contains { $0.contains(proxy) } ? .signIn : .trusted
        guard head.cameThroughProxy else { return client }
        let headers = HeaderLookup(head)
        var hops = 0
        // Most proxies add to this one, and pass the others on as visitors have sent them.
        if let list = headers.joined("x-forwarded-for", in: bytes) {
            let chain = list.split(separator: ",").map { Self.parseAddress(String($0)) }
            if let index = clientIndex(in: chain) {
                (client.forwardedAddress, hops) = (chain[index], chain.count - 1 - index)
            }
        } else if let element = headers.joined("forwarded", in: bytes).flatMap(clientElement) {
            (client.forwardedAddress, client.forwardedScheme) = (
                Self.parseAddress(element["for"]), element["proto"].map(Self.normalizedScheme)
            )
            client.forwardedHost = element["host"]
        } else {
            for name in ["cf-connecting-ip", "x-real-ip"] as [StaticString] where client.forwardedAddress == nil {
                client.forwardedAddress = headers.value(of: name, in: bytes).flatMap {
                    Self.parseAddress(bytes.text($0))
                }
            }
        }
        if let scheme = Self.clientEntry(of: headers.joined("x-forwarded-proto", in: bytes), hops: hops) {
            client.forwardedScheme = Self.normalizedScheme(scheme)
        }
        if let host = Self.clientEntry(of: headers.joined("x-forwarded-host", in: bytes), hops: hops) {
            client.forwardedHost = host
        }
        return client
    }

    func isTrusted(_ address: IPAddress) -> Bool { trusted.contains { $0.contains(address) } }

    /// The last entry that isn't a trusted proxy's address. It may be no address at all: a proxy may hide it.
    private func clientIndex(in chain: [IPAddress?]) -> Int? {
        chain.lastIndex { $0.map(isTrusted) != true } ?? chain.indices.first
    }

    /// The element of `Forwarded` that describes the visitor's own connection. Later ones fill in what it lacks.
    private func clientElement(_ list: String) -> [String: String]? {
        let elements = Self.parseElements(list)
        guard let index = clientIndex(in: elements.map { Self.parseAddress($0["for"]) }) else { return nil }
        return elements[(index + 1)...].reduce(elements[index]) { element, later in
            element.merging(later.filter { $0.key != "for" }) { first, _ in first }
        }
    }

    /// Some proxies append to `X-Forwarded-Proto` and `-Host`. The visitor's entry is the one before those of `hops` further
    /// proxies. Earlier ones may be forged.
    private static func clientEntry(of list: String?, hops: Int) -> String? {
        list?.split(separator: ",").suffix(hops + 1).first.map { $0.filter { $0 != " " && $0 != "\t" } }
    }

    /// Traefik writes `wss` for a WebSocket over TLS.
    private static func normalizedScheme(_ text: String) -> String {
        ["https", "wss"].contains(text.lowercased()) ? "https" : "http"
    }

    /// The parameters of each element of `Forwarded`.
    private static func parseElements(_ list: String) -> [[String: String]] {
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
    private static func parseAddress(_ text: String?) -> IPAddress? {
        guard var text = text?.filter({ !" \t\"".contains($0) }) else { return nil }
        if text.first == "[" {
            text = String(text.dropFirst().prefix { $0 != "]" })
        } else if text.count(where: { $0 == ":" }) == 1 {
            text = String(text.prefix { $0 != ":" })
        }
        return IPAddress(text)?.unmapped
    }
}
