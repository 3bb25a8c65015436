internal import FoundationEssentials

/// A DNS record in Cloudflare's API. In requests, the fields that are nil are left out.
struct CloudflareRecord: Codable, Hashable, Sendable {
    var id: String?
    var name: String?
    var type: String?
    var content: String?
    var ttl: Int?
    var proxied: Bool?
    var comment: String?
    var tags: [String]?

    /// The content as a value of a `DNSRecordSet`.
    var value: String {
        let content = content ?? ""
        guard type != DNSRecordType.txt.rawValue else { return TXTFormat.unquoted(content) }
        return DNSRecordSet.normalized([content], of: .a).first ?? content
    }
}

/// A zone in Cloudflare's API.
struct CloudflareZone: Decodable, Sendable {
    var id: String
    var name: String
    var status: String?
}

/// The envelope of Cloudflare's responses.
struct CloudflareResponse<Payload: Decodable & Sendable>: Sendable {
    private struct Status: Decodable {
        struct Message: Decodable {
            var code: Int?
            var message: String?
        }
        var success: Bool
        var errors: [Message]?
    }

    private struct Content: Decodable {
        struct Paging: Decodable {
            var totalPages: Int?
        }
        var result: Payload
        var resultInfo: Paging?
    }

    private static var credentialCodes: Set<Int> { [6003, 6111, 9103, 9106, 9109, 10000] }
    private static var throttlingCodes: Set<Int> { [971, 10429] }
    /// No such record, and two codes for a duplicate.
    private static var conflictCodes: Set<Int> { [81044, 81057, 81058] }

    /// The `result` field.
    let result: Payload
    let pageCount: Int

    /// Decodes a successful response, and throws the error that any other stands for.
    init(_ response: OutsideHTTPResponse, hiding token: String) throws(DNSProviderError) {
        let (decoder, data) = (JSONDecoder(), Data(response.body))
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        let status = try? decoder.decode(Status.self, from: data)
        let codes = Set(status?.errors?.compactMap(\.code) ?? [])
        if response.status == 429 || !codes.isDisjoint(with: Self.throttlingCodes) {
            throw .throttled(retryAfter: response.retryAfter ?? .seconds(300))
        }
        guard let status, response.status < 500 else {
            throw .transient("Cloudflare's API isn't working (HTTP \(response.status))")
        }
        guard status.success, (200..<300).contains(response.status) else {
            let first = status.errors?.first
            let reason =
                RemoteText.sanitized(first?.message ?? "no reason", hiding: [token])
                + " (code \(first?.code ?? response.status))"
            if response.status == 401 || response.status == 403 || !codes.isDisjoint(with: Self.credentialCodes) {
                throw .badCredentials(
                    "Cloudflare refuses the token: \(reason). It needs the permissions Zone:Read and DNS:Edit")
            }
            throw codes.isDisjoint(with: Self.conflictCodes) ? .refused("Cloudflare refuses: \(reason)") : .conflict
        }
        guard let content = try? decoder.decode(Content.self, from: data) else {
            throw .transient("Cloudflare's answer has an unknown format")
        }
        result = content.result
        pageCount = content.resultInfo?.totalPages ?? 1
    }
}
