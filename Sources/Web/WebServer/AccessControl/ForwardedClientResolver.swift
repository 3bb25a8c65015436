internal import HTTPCore
internal import Wire

/// Determines the real client behind a proxy from `Forwarded` (RFC 7239), `X-Forwarded-For` and similar headers.
///
/// Anyone can forge these headers, so they count only if the connection comes from a trusted proxy. In a chain of
/// addresses, the client is the last one that isn't a trusted proxy.
struct ForwardedClientResolver {
    private let trusted: [IPNetwork]
    private let signIn: [IPNetwork]

    /// `signIn` lists the authenticating proxies, which count as trusted too.
    init(trusted: [IPNetwork], signIn: [IPNetwork] = []) { (self.trusted, self.signIn) = (trusted + signIn, signIn) }

    /// The client of one request, given the remote end of its connection.
    func resolve(_ head: RequestHead, in bytes: Span<UInt8>, over connection: ClientInfo) -> ClientInfo {
        var client = connection
        client.hasSignInProxies = !signIn.isEmpty
        if head.cameThroughProxy { (client.cameThroughProxy, client.isThisNode) = (true, false) }
        if connection.isBrambleNode {
            applyNodeHeaders(of: head, in: bytes, to: &client)
        } else if let connector = connection.connector {
            // `trusted_proxies` may have the loopback address, but that is meant for another program.
            applyHeaders(of: head, in: bytes, from: connector, to: &client)
        } else if let proxy = connection.address, isTrusted(proxy) {
            client.proxyTrust = signIn.contains { $0.contains(proxy) } ? .signIn : .trusted
            if head.cameThroughProxy { applyForwardingHeaders(of: head, in: bytes, to: &client) }
        }
        return client
    }

    /// Sets the client's address and scheme from the headers that a connector's far end overwrites or appends to.
    private func applyHeaders(
        of head: RequestHead, in bytes: Span<UInt8>, from connector: ConnectorTrust, to client: inout ClientInfo
    ) {
        let headers = HeaderLookup(head)
        let addresses: String? =
            switch connector.addressHeader {
            case .cfConnectingIP: headers.joined("cf-connecting-ip", in: bytes)
            case .realIP: headers.joined("x-real-ip", in: bytes)
            case .forwardedFor: headers.joined("x-forwarded-for", in: bytes)
            case nil: nil
            }
        client.forwardedAddress = Self.parseAddress(Self.clientEntry(of: addresses, hops: 0))
        let schemes = connector.includesScheme ? headers.joined("x-forwarded-proto", in: bytes) : nil
        client.forwardedScheme = Self.clientEntry(of: schemes, hops: 0).map(Self.normalizedScheme)
    }

    /// Takes the client that a linked home or a peer has resolved. Neither may say which user has signed in.
    private func applyNodeHeaders(of head: RequestHead, in bytes: Span<UInt8>, to client: inout ClientInfo) {
        let headers = HeaderLookup(head)
        (client.cameThroughProxy, client.isThisNode, client.proxyTrust) = (true, false, .trusted)
        client.forwardedAddress = Self.parseAddress(headers.joined("x-real-ip", in: bytes))
        client.forwardedScheme = headers.joined("x-forwarded-proto", in: bytes).map(Self.normalizedScheme)
    }

    /// Sets the client's address, scheme, host and port from the headers of a trusted proxy.
    private func applyForwardingHeaders(of head: RequestHead, in bytes: Span<UInt8>, to client: inout ClientInfo) {
        let headers = HeaderLookup(head)
        var hops = 0
        // Prefer this header: most proxies append to it, and pass the others through unchecked.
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
        } else if client.forwardedScheme == nil,
            let element = headers.joined("forwarded", in: bytes).flatMap(clientElement)
        {
            // An element for another address describes another hop, or is forged. `host` is ignored, because the
            // proxy may have passed the header through from the client.
            let address = Self.parseAddress(element["for"])
            if address == nil || address == client.forwardedAddress {
                client.forwardedScheme = element["proto"].map(Self.normalizedScheme)
            }
        }
        if let host = Self.clientEntry(of: headers.joined("x-forwarded-host", in: bytes), hops: hops) {
            client.forwardedHost = host
        }
        client.forwardedPort = Self.clientEntry(of: headers.joined("x-forwarded-port", in: bytes), hops: hops)
    }

    func isTrusted(_ address: IPAddress) -> Bool { trusted.contains { $0.contains(address) } }

    /// The index of the last entry that isn't a trusted proxy. The entry is nil if a proxy has obfuscated the address.
    private func clientIndex(in chain: [IPAddress?]) -> Int? {
        chain.lastIndex { $0.map(isTrusted) != true } ?? chain.indices.first
    }

    /// The `Forwarded` element that describes the client's own connection. Later elements supply missing parameters.
    private func clientElement(_ list: String) -> [String: String]? {
        let elements = Self.parseElements(list)
        guard let index = clientIndex(in: elements.map { Self.parseAddress($0["for"]) }) else { return nil }
        return elements[(index + 1)...].reduce(elements[index]) { element, later in
            element.merging(later.filter { $0.key != "for" }) { first, _ in first }
        }
    }

    /// Picks the client's entry from `X-Forwarded-Proto`, `-Host` or `-Port`, to which some proxies append.
    ///
    /// The entry precedes those of the `hops` later proxies. Earlier entries may be forged.
    private static func clientEntry(of list: String?, hops: Int) -> String? {
        list?.split(separator: ",").suffix(hops + 1).first.map { $0.filter { $0 != " " && $0 != "\t" } }
    }

    /// Normalizes a scheme to `http` or `https`. Traefik sends `wss` for a WebSocket over TLS.
    private static func normalizedScheme(_ text: String) -> String {
        ["https", "wss"].contains(text.lowercased()) ? "https" : "http"
    }

    /// Parses `Forwarded` into the parameters of each element.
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

    /// Parses an address that may have a port, quotes, and IPv6 brackets.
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
