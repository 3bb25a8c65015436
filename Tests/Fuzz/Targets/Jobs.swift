import HomeRecords
import Homes
import JobCoordination
import Wire

@testable import Deploying

extension FuzzTarget {
    /// A webhook's header value, a newline, and its body.
    static let webhook = FuzzTarget("webhook", maxLength: 1000) {
        ["sha256=\(String(repeating: "ab", count: 32))\npayload=%7B+%22", "v1,AAAA v1,QQ==\n{}", "Bearer x\n"]
            .map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let value = String(decoding: bytes.prefix { $0 != 10 }, as: UTF8.self)
        let body = Array(bytes.drop { $0 != 10 }.dropFirst())
        var headers = [
            "content-type": "application/x-www-form-urlencoded", "webhook-id": "1", "webhook-timestamp": "2",
        ]
        for name in ["authorization", "x-hub-signature-256", "x-gitlab-token", "webhook-signature"] {
            headers[name] = value
        }
        // The fuzzer can't learn this secret from comparisons, which only see its digest.
        let secret = "whsec_" + (0..<12).map { UInt8($0 * 19 + bytes.count % 7).hexadecimal }.joined()
        var verifier = WebhookVerifier(secret: secret, headers: headers)
        verifier?.update(body)
        try require(verifier?.isValid != true, "a request passes without the secret")
        var (whole, split) = (FormPayloadDecoder(), FormPayloadDecoder())
        let decoded = whole.decode(body)
        try require(decoded == body.flatMap { split.decode([$0]) }, "the payload depends on the cuts")
        try require(decoded.count <= body.count, "more bytes come out than went in")
    }

    /// What a linked home says about jobs.
    static let jobsMessage = FuzzTarget("jobs-message", maxLength: 6000) {
        let states = JobState([1, 2], after: nil).map { ["source blog": $0] } ?? [:]
        return [JobsMessage(linkedHomes: [HomeID(1)], states: states).encoded]
    } check: { bytes throws(Violation) in
        guard let message = try? JobsMessage(decoding: bytes) else { return }
        try require(
            message.states.values.allSatisfy { $0.bytes.count <= JobState.maxByteCount }, "a state is too large")
        try require((try? JobsMessage(decoding: message.encoded))?.linkedHomes == message.linkedHomes, "it changes")
    }

    /// The keys of a bucket, one on each line.
    static let bucketKeys = FuzzTarget("bucket-keys", maxLength: 3000) {
        [Array("index.html\na\na/b\n../x\n/y\nz//\n./c\nd/".utf8)]
    } check: { bytes throws(Violation) in
        let keys = bytes.split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
        let contents = BucketContents(keys.map { .init(key: $0, size: 1, etag: "", modified: nil) }, marker: "")
        let paths = contents.files.map { Array($0.key.utf8) }
        try require(Set(paths).count == paths.count, "a path is there twice")
        for path in paths {
            let parts = path.split(separator: 0x2F, omittingEmptySubsequences: false)
            try require(!parts.contains { [[], [0x2E], [0x2E, 0x2E]].contains(Array($0)) }, "a path leaves the site")
            try require(!path.contains(0), "a path has a zero byte")
            try require(!paths.contains { $0.starts(with: path + [0x2F]) }, "a file is also a folder")
        }
    }
}
