import Deploying
import Outside
import Releases

@testable import Mirrors

extension FuzzTarget {
    /// A status and a body from S3. Keys keep their limit, and errors are short and printable and hide the secret.
    static let bucketResponse = FuzzTarget("bucket-response", maxLength: 2000) {
        let bodies: [(UInt8, String)] = [
            (
                0,
                "<ListBucketResult><EncodingType>url</EncodingType><Contents><Key>p/a+%C3%BC</Key><Size>1</Size>"
                    + "<ETag>\"e\"</ETag><LastModified>2009-10-12T17:50:30.000Z</LastModified></Contents>"
                    + "<IsTruncated>true</IsTruncated><NextContinuationToken>x</NextContinuationToken></ListBucketResult>"
            ),
            (
                0,
                "<DeleteResult><Error><Key>p/a</Key><Code>AccessDenied</Code><Message>hunter2</Message></Error></DeleteResult>"
            ),
            (1, "<Error><Code>AuthorizationHeaderMalformed</Code><Message>hunter2</Message><Region>r</Region></Error>"),
            (
                0,
                "<ListVersionsResult><Version><Key>p/a</Key><VersionId>1</VersionId></Version>"
                    + "<IsTruncated>true</IsTruncated><NextKeyMarker>p/a</NextKeyMarker></ListVersionsResult>"
            ),
            (0, "bytes 4-5/9"), (0, "1-af-0"),
        ]
        return bodies.map { [$0] + Array($1.utf8) }
    } check: { bytes throws(Violation) in
        var input = InputReader(bytes)
        let status = [200, 400, 403, 404, 503][input.readNumber(below: 5)]
        let response = OutsideHTTPResponse(status: status, body: input.readRemainder())
        let error = S3Response.failure(of: response, mayFailLate: true)?.error(hiding: "hunter2")
        let reasons = S3Response.deleteFailures(response.body, hiding: "hunter2")?.map(\.reason) ?? []
        for text in reasons + [error?.description ?? ""] {
            try require(isPrintable(text) && text.count < 500 && !text.contains("hunter2"), "an unsafe error: \(text)")
        }
        for object in S3Response.page(response.body, prefix: "p/")?.objects ?? [] {
            try require(object.key.utf8.count <= S3Response.maxKeySize && object.size >= 0, "an object exceeds a limit")
            try require(isPrintable(object.etag), "an entity tag isn't printable")
        }
        for item in S3Leftovers.page(response.body, prefix: "p/")?.items ?? [] {
            try require(!item.id.isEmpty, "a version has no ID")
        }
        let size = S3Response.objectSize(contentRange: response.text, offset: 4, count: 2)
        try require(size ?? 6 >= 6, "a range ends after its object")
        try require(MirrorMark(response.text)?.text ?? response.text == response.text, "a mark has two spellings")
    }

    /// An object with a `Content-Encoding`. Decoding ends, and keeps its limit.
    static let encodedObject = FuzzTarget("encoded-object", maxLength: 2000) {
        [
            [31, 139, 8, 0, 0, 0, 0, 0, 2, 3, 203, 72, 205, 201, 201, 7, 0, 134, 166, 16, 54, 5, 0, 0, 0],
            [11, 2, 128, 104, 101, 108, 108, 111, 3],
            [40, 181, 47, 253, 4, 88, 41, 0, 0, 104, 101, 108, 108, 111, 163, 109, 159, 136],
        ]
    } check: { bytes throws(Violation) in
        for format in StreamDecoder.Format.allCases {
            let decoder = try? StreamDecoder(format, limit: 200_000)
            var (input, count) = (bytes[...], 0)
            while let output = try? decoder?.next(from: &input) { count += output.count }
            try require(count <= 200_000, "the output exceeds its limit")
        }
    }
}
