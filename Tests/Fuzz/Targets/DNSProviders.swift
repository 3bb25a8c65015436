import Wire

@testable import Outside

extension FuzzTarget {

    private static let tsigKey = TSIGKey(name: "key", base64Secret: "c2VjcmV0", algorithm: .hmacSHA256)

    /// A DNS message. What is decoded survives encoding, its names are printable, and it passes for no signed response.
    static let dnsMessage = FuzzTarget("dns-message", maxLength: 1500) {
        var update = DNSUpdate(zone: "example.org")
        update.add(DNSChange(name: "a.example.org", type: .txt, ttl: 5, values: ["new"], expected: ["old"]), ttl: 5)
        update.add(DNSChange(name: "*.example.org", type: .aaaa, ttl: 5, values: ["2001:db8::1"]), ttl: 5)
        var message = update.message
        message.id = 1
        let signed = (try? tsigKey?.sign(message, at: 1000).message) ?? message
        let compressed: [UInt8] = [
            0, 1, 0x84, 0, 0, 1, 0, 1, 0, 0, 0, 0, 1, 97, 0, 0, 1, 0, 1,
            0xC0, 12, 0, 5, 0, 1, 0, 0, 0, 9, 0, 4, 1, 98, 0xC0, 12,
        ]
        return [(try? DNSMessageEncoder.encode(signed)) ?? [], compressed]
    } check: { bytes throws(Violation) in
        try require((try? tsigKey?.verify(bytes, requestMAC: [1], at: 1000)) == nil, "a forged signature passes")
        guard let message = try? DNSTransport.Response(bytes).message else { return }
        for record in message.answers + message.authorities + message.additionals {
            try require(isPrintable(message.canonicalName(of: record.name)), "a name isn't printable")
        }
        let encoded = try require(try? DNSMessageEncoder.encode(message), "it can't be encoded")
        try require((try? DNSTransport.Response(encoded).message) == message, "encoding changes it")
    }

    /// An XML document. The tree keeps its limit on depth.
    static let xmlDocument = FuzzTarget("xml-document", maxLength: 2000) {
        [#"<?xml version="1.0"?><s:a xmlns:s="x"><b>1 &lt; &#233;<![CDATA[<]]></b><b/></s:a>"#, "<!DOCTYPE a><a/>"]
            .map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        func depth(_ tree: XMLTree) -> Int { 1 + (tree.children.map(depth).max() ?? 0) }
        guard let tree = XMLReader.parse(bytes) else { return }
        try require(depth(tree) <= XMLReader.maxDepth, "it is too deep")
    }

    /// A status and a body, as each provider's response. Errors are short and printable, and hide the secret.
    static let providerResponse = FuzzTarget("provider-response", maxLength: 2000) {
        let bodies: [(UInt8, String)] = [
            (0, #"{"success":true,"result":[{"id":"1","type":"TXT","content":"\"a\\065\" \"b\"","ttl":1}]}"#),
            (1, #"{"success":false,"errors":[{"code":9005,"message":"bad hunter2"}]}"#),
            (
                0,
                #"<R><ResourceRecordSet><Name>\052.a.</Name><Type>TXT</Type><Value>"\101"</Value></ResourceRecordSet></R>"#
            ),
            (2, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>hunter2</Message></Error></ErrorResponse>"),
            (0, "good 192.0.2.1\nnohost"),
        ]
        return bodies.map { [$0] + Array($1.utf8) }
    } check: { bytes throws(Violation) in
        var input = InputReader(bytes)
        let status = [200, 400, 403, 429, 500][input.readNumber(below: 5)]
        for error in errors(for: OutsideHTTPResponse(status: status, body: input.readRemainder())) {
            let text = error.description
            try require(isPrintable(text) && text.count < 500 && !text.contains("hunter2"), "an unsafe error: \(text)")
        }
    }

    private static func errors(for response: OutsideHTTPResponse) -> [DNSProviderError] {
        var errors: [DNSProviderError] = []
        do {
            _ = try CloudflareResponse<[CloudflareRecord]>(response, hiding: "hunter2").result.map(\.value)
        } catch {
            errors.append(error)
        }
        _ = DNSName.ascii(response.text)
        switch Route53Response(response, hiding: ["hunter2"]) {
        case .success(let root): _ = root.children.map(Route53RecordSet.init).map { ($0.name, $0.ttl, $0.values) }
        case .badSignature(let error), .failure(let error): errors.append(error)
        case .busy: break
        }
        switch DynDNS2Response(response, host: "example.org") {
        case .accountFailure(let error), .hostFailure(let error), .otherFailure(let error): errors.append(error)
        case .success, .pause: break
        }
        return errors
    }

    static func isPrintable(_ text: String) -> Bool { text.utf8.allSatisfy { (0x20..<0x7F).contains($0) } }
}
