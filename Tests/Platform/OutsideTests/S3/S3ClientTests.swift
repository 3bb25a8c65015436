import Testing

@testable import Outside

@Suite("The S3 client")
struct S3ClientTests {
    private static let bucket = S3Bucket(name: "site", prefix: "p/", keyID: "id", secret: "hunter2")

    private func client(_ responses: [OutsideHTTPResponse]) -> (S3Client, ScriptedHTTP) {
        let http = ScriptedHTTP(responses)
        return (S3Client(Self.bucket, http: http, backoff: .milliseconds(1)), http)
    }

    private func listing(_ keys: String..., next: String? = nil) -> OutsideHTTPResponse {
        let contents = keys.map { "<Contents><Key>\($0)</Key><Size>1</Size><ETag>&quot;e&quot;</ETag></Contents>" }
        let end = next.map { "<IsTruncated>true</IsTruncated><NextContinuationToken>\($0)</NextContinuationToken>" }
        return .text(
            "<ListBucketResult><EncodingType>url</EncodingType>\(contents.joined())\(end ?? "")</ListBucketResult>")
    }

    private func error(_ status: Int, _ code: String, headers: [String: String] = [:]) -> OutsideHTTPResponse {
        .text("<Error><Code>\(code)</Code><Message>hunter2</Message></Error>", status: status, headers: headers)
    }

    private func range(_ text: String, _ range: String, etag: String = "\"e\"") -> OutsideHTTPResponse {
        .text(text, status: 206, headers: ["content-range": "bytes \(range)", "etag": etag])
    }

    private func failure<Value>(_ body: () async throws -> Value) async -> S3Error? {
        do { _ = try await body() } catch { return error as? S3Error }
        return nil
    }

    @Test(
        "the name goes into the host only where that is known to work, or is asked for",
        arguments: [
            (S3Bucket(name: "site"), "https://site.s3.eu-west-1.amazonaws.com/a%20b/%2B"),
            (S3Bucket(name: "example.org"), "https://s3.eu-west-1.amazonaws.com/example.org/a%20b/%2B"),
            (S3Bucket(name: "site", endpoint: "http://nas:3900"), "http://nas:3900/site/a%20b/%2B"),
            (S3Bucket(name: "site", endpoint: "https://x.org", usesVirtualHost: true), "https://site.x.org/a%20b/%2B"),
        ])
    func addressing(bucket: S3Bucket, url: String) { #expect(bucket.url(of: "a b/+", in: "eu-west-1") == url) }

    @Test("a listing follows its pages, also an empty one, and decodes the keys")
    func pages() async throws {
        let (client, http) = client([listing("p/a+b%2B", next: "x/="), listing(next: "y"), listing("p/%C3%BC")])
        #expect(try await client.list(maxCount: 2).map(\.key) == ["a b+", "ü"])
        #expect(http.urls[1].hasSuffix("prefix=p%2F&continuation-token=x%2F%3D"))
    }

    @Test("what isn't a complete listing is an error, and never an empty bucket")
    func badListings() async {
        let truncated = "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"
        let endless = [OutsideHTTPResponse](repeating: listing(next: "x"), count: 200)
        for responses in [[.text("<html/>")], [.text("")], [.text(truncated)], [listing("other/a")], endless] {
            #expect(await failure { try await client(responses).0.list(maxCount: 9) }?.kind == .invalidResponse)
        }
        #expect(await failure { try await client([listing("p/a", "p/b")]).0.list(maxCount: 1) }?.kind == .tooLarge)
    }

    @Test("the region and the time of the server are learned and kept")
    func corrections() async throws {
        let (client, http) = client([
            error(301, "PermanentRedirect", headers: ["x-amz-bucket-region": "eu-north-1"]),
            error(403, "RequestTimeTooSkewed", headers: ["date": "Sun, 06 Nov 1994 08:00:00 GMT"]), listing(),
            listing(),
        ])
        for _ in 0..<2 { _ = try await client.list(maxCount: 1) }
        #expect(http.urls.last?.hasPrefix("https://site.s3.eu-north-1.amazonaws.com/?") == true)
        #expect(http.requests.last?.headers["Authorization"]?.contains("id/19941106/eu-north-1/s3/") == true)
    }

    @Test("a region can't send requests to another host")
    func hostileRegion() async {
        let (client, http) = client([error(301, "PermanentRedirect", headers: ["x-amz-bucket-region": "x.test/"])])
        #expect(await failure { try await client.list(maxCount: 1) }?.kind == .rejected)
        #expect(http.requests.count == 1)
    }

    @Test("throttling and server errors are retried, a refusal isn't, and no error has the secret")
    func retries() async throws {
        let busy = [OutsideHTTPResponse](repeating: error(503, "SlowDown"), count: 5) + [error(500, "InternalError")]
        #expect(try await client(busy + [.text("", headers: ["etag": "\"e\""])]).0.put("a", []) == "e")
        let denied = await failure { try await client([error(403, "AccessDenied"), .text("")]).0.put("a", []) }
        #expect(denied?.kind == .denied && denied?.description.contains("hunter2") == false)
        #expect(await failure { try await client([]).0.put("a", []) }?.kind == .unavailable)
    }

    @Test("a bulk delete reports the keys that stay, and a key that XML can't carry goes alone")
    func bulkDelete() async throws {
        let errors = [("a", "AccessDenied"), ("b", "NoSuchKey")].map {
            "<Error><Key>p/\($0)</Key><Code>\($1)</Code></Error>"
        }
        let (client, http) = client([.text("<DeleteResult>\(errors.joined())</DeleteResult>"), .text("", status: 204)])
        let kept = try await client.delete(["a", "b", "<c>", "d\r"])
        #expect(kept.map(\.key) == ["a"] && kept.map(\.reason) == ["AccessDenied"])
        #expect(http.bodies[0].contains("<Key>p/&lt;c&gt;</Key>") && http.urls[1].hasSuffix("/p/d%0D"))
    }

    @Test("a provider without bulk deletes gets a request for each key")
    func singleDeletes() async throws {
        let (client, http) = client([error(501, "NotImplemented"), .text("", status: 204), error(404, "NoSuchKey")])
        #expect(try await client.delete(["a", "b"]).isEmpty)
        #expect(http.requests.map(\.method) == ["POST", "DELETE", "DELETE"])
    }

    @Test("a download joins ranges of one version only")
    func ranges() async throws {
        func read(_ responses: OutsideHTTPResponse...) async throws -> String {
            var (download, bytes) = (client(responses).0.download("a"), [UInt8]())
            while let chunk = try await download.next() { bytes += chunk }
            return String(decoding: bytes, as: UTF8.self)
        }
        let first = range("ab", "0-1/3")
        #expect(try await read(first, error(500, "InternalError"), range("c", "2-2/3")) == "abc")
        #expect(try await read(.text("whole")) == "whole")
        #expect(try await read(error(416, "InvalidRange"), listing(), .text("")) == "")
        #expect(await failure { try await read(first, range("c", "2-2/3", etag: "f")) }?.kind == .changed)
        #expect(await failure { try await read(first, first) }?.kind == .invalidResponse)
    }

    @Test("a multipart upload that fails after the status 200 is aborted")
    func lateFailure() async throws {
        let part = OutsideHTTPResponse.text("", headers: ["etag": "\"e\""])
        let (client, http) = client([
            .text("<R><UploadId>u</UploadId></R>"), part, part, error(200, "InvalidPart"), .text("", status: 204),
        ])
        var upload = client.upload("a")
        try await upload.write([UInt8](repeating: 0, count: S3Upload.partSize + 1))
        #expect(await failure { try await upload.finish() }?.kind == .rejected)
        #expect(http.requests.map(\.method) == ["POST", "PUT", "PUT", "POST", "DELETE"])
        #expect(http.requests[1...2].map(\.body?.count) == [S3Upload.partSize, 1])
    }

    @Test("only deleted objects have leftovers, and a delete marker stays while its version does")
    func leftovers() async throws {
        func entry(_ kind: String, _ key: String, _ id: Int, isLatest: Bool) -> String {
            "<\(kind)><Key>p/\(key)</Key><VersionId>\(id)</VersionId><IsLatest>\(isLatest)</IsLatest></\(kind)>"
        }
        let first = [
            entry("DeleteMarker", "a", 1, isLatest: true), entry("Version", "a", 2, isLatest: false),
            entry("Version", "b", 3, isLatest: true),
            "<IsTruncated>true</IsTruncated><NextKeyMarker>p/b</NextKeyMarker>",
        ]
        let pages = [first.joined(), entry("Version", "b", 4, isLatest: false)].map {
            OutsideHTTPResponse.text("<ListVersionsResult>\($0)</ListVersionsResult>")
        }
        let (client, http) = client(pages + [error(403, "AccessDenied")])
        let deleted = try await client.leftovers.deletedObjects(prefix: "")
        #expect(Array(deleted.keys) == ["a"] && http.urls[1].hasSuffix("key-marker=p%2Fb"))
        #expect(await failure { try await client.leftovers.delete(deleted["a"] ?? []) }?.kind == .denied)
        #expect(http.urls.count == 3 && http.urls[2].hasSuffix("/p/a?versionId=2"))
    }

    @Test(
        "archives and caps aren't blamed on the key",
        arguments: [("InvalidObjectState", "is archived"), ("QuotaExceeded", "is used up")])
    func causes(code: String, words: String) async {
        let refusal = await failure { try await client([error(403, code)]).0.put("a", []) }
        #expect(refusal?.description.contains(words) == true)
    }
}
