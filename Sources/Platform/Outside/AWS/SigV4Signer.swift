internal import Crypto
internal import FoundationEssentials
internal import Wire

/// Signs requests to AWS with Signature Version 4.
struct SigV4Signer: Sendable {
    /// The header in which S3 wants the SHA-256 of the body.
    static let digestHeader = "X-Amz-Content-SHA256"

    let accessKeyID: String
    let secretAccessKey: String
    let region: String
    let service: String

    /// `request` with the headers `Host`, `X-Amz-Date` and `Authorization`. All of its headers are signed.
    ///
    /// Its path and query must be encoded with `URLEncoding`. The body is hashed unless `digestHeader` is set.
    func sign(_ request: OutsideHTTPRequest, at date: Date) -> OutsideHTTPRequest {
        let timestamp = Date.ISO8601FormatStyle(dateSeparator: .omitted, timeSeparator: .omitted).format(date)
        let (authority, path) = URLEncoding.authorityAndPath(of: String(request.url.prefix { $0 != "?" }))
        var signed = request
        signed.headers["Host"] = authority
        signed.headers["X-Amz-Date"] = timestamp
        let headers = signed.headers.map { ($0.lowercased(), $1.split(separator: " ").joined(separator: " ")) }
            .sorted(by: <)
        let headerNames = headers.map(\.0).joined(separator: ";")
        let canonicalRequest: [String] = [
            request.method, canonicalPath(path), Self.canonicalQuery(request.url.drop { $0 != "?" }.dropFirst()),
            headers.map { "\($0):\($1)\n" }.joined(), headerNames,
            request.headers[Self.digestHeader] ?? Self.hexDigest(request.body ?? []),
        ]
        let scopeParts = [String(timestamp.prefix(8)), region, service, "aws4_request"]
        let scope = scopeParts.joined(separator: "/")
        let digest = Self.hexDigest(Array(canonicalRequest.joined(separator: "\n").utf8))
        let stringToSign = "AWS4-HMAC-SHA256\n\(timestamp)\n\(scope)\n\(digest)"
        let signature = (scopeParts + [stringToSign]).reduce(Array("AWS4\(secretAccessKey)".utf8)) { key, text in
            Array(HMAC<SHA256>.authenticationCode(for: Array(text.utf8), using: SymmetricKey(data: key)))
        }
        signed.headers["Authorization"] =
            "AWS4-HMAC-SHA256 Credential=\(accessKeyID)/\(scope), SignedHeaders=\(headerNames), "
            + "Signature=\(signature.map(\.hexadecimal).joined())"
        return signed
    }

    /// The SHA-256 of `bytes` in hexadecimal.
    static func hexDigest(_ bytes: [UInt8]) -> String { SHA256.hash(data: bytes).map(\.hexadecimal).joined() }

    /// Every service but S3 encodes the path a second time.
    private func canonicalPath(_ path: String) -> String {
        guard !path.isEmpty else { return "/" }
        guard service != "s3" else { return path }
        return path.split(separator: "/", omittingEmptySubsequences: false).map { URLEncoding.encode(String($0)) }
            .joined(separator: "/")
    }

    private static func canonicalQuery(_ query: Substring) -> String {
        let parameters = query.split(separator: "&").map { parameter in
            (parameter.prefix { $0 != "=" }, parameter.drop { $0 != "=" }.dropFirst())
        }
        return parameters.sorted(by: <).map { "\($0)=\($1)" }.joined(separator: "&")
    }
}
