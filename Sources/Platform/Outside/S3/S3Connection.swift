internal import Crypto
internal import FoundationEssentials
internal import Synchronization
internal import Wire

/// Sends signed requests to one bucket. It retries, slows down when asked to, and learns the region and the time.
final class S3Connection: Sendable {
    /// A request, before the bucket's location and the signature are added.
    struct Request {
        var method: String
        /// The object; nil for the bucket itself.
        var key: String?
        var query: [(String, String)] = []
        var headers: [String: String] = [:]
        var body: [UInt8]?
        /// The SHA-256 of the body in hexadecimal, if the caller has it.
        var digest: String?
        var maxResponseSize = S3Response.maxDocumentSize
        /// Headers that a provider's proxy may rewrite.
        var unsignedHeaders: [String: String] = [:]
    }

    private struct State {
        var region: String
        /// The server's time minus this node's, in seconds. A Pi has no clock that runs while it is off.
        var clockOffset = 0.0
        /// Whether a request has succeeded, so that the region is right.
        var isVerified = false
        var keepsVersions = false
        /// No request is sent before this time, because the server has asked for fewer.
        var pausedUntil = ContinuousClock.now
    }

    private static let maxAttempts = 4
    private static let maxThrottledAttempts = 10
    private static let maxCorrections = 3
    private static let maxDelay = Duration.seconds(30)
    /// The slowest transfer that is waited for, in bytes a second.
    private static let minSpeed = 4 << 10

    let bucket: S3Bucket
    private let http: any OutsideHTTPTransport
    private let backoff: Duration
    private let state: Mutex<State>

    init(_ bucket: S3Bucket, http: any OutsideHTTPTransport, backoff: Duration) {
        (self.bucket, self.http, self.backoff) = (bucket, http, backoff)
        state = Mutex(State(region: bucket.region.isEmpty ? "us-east-1" : bucket.region))
    }

    var isVerified: Bool { state.withLock { $0.isVerified } }

    /// Whether a response has shown that deleting only hides an object.
    var keepsVersions: Bool { state.withLock { $0.keepsVersions } }

    /// Returns a response with a 2xx status, or with one of `accepted`.
    func send(_ request: Request, accepting accepted: Set<Int> = []) async throws(S3Error) -> OutsideHTTPResponse {
        var request = request
        // Bulk deletes need it, and so does each write to a bucket with Object Lock.
        request.headers["Content-MD5"] = request.body.map { Data(Insecure.MD5.hash(data: $0)).base64EncodedString() }
        let digest = request.digest ?? SigV4Signer.hexDigest(request.body ?? [])
        var (failures, throttled, corrections) = (0, 0, 0)
        while true {
            while let pause = remainingPause { try await Self.sleep(pause) }
            let (region, date) = state.withLock { ($0.region, Date() + $0.clockOffset) }
            let response: OutsideHTTPResponse
            do {
                var message = message(for: request, digest: digest, region: region, at: date)
                message.headers.merge(request.unsignedHeaders) { $1 }
                response = try await http.send(message)
            } catch {
                failures += 1
                guard failures < Self.maxAttempts else {
                    throw S3Error(.unavailable, "the provider can't be reached: \(error)")
                }
                try await Self.sleep(delay(after: failures))
                continue
            }
            guard let failure = S3Response.failure(of: response, mayFailLate: request.method == "POST") else {
                state.withLock { $0.isVerified = true }
                if response.headers["x-amz-delete-marker"] == "true" { state.withLock { $0.keepsVersions = true } }
                return response
            }
            if accepted.contains(response.status) { return response }
            if failure.isThrottling, throttled + 1 < Self.maxThrottledAttempts {
                throttled += 1
                let end = ContinuousClock.now + min(response.retryAfter ?? delay(after: throttled), Self.maxDelay)
                state.withLock { $0.pausedUntil = max($0.pausedUntil, end) }
            } else if failure.isTransient, !failure.isThrottling, failures + 1 < Self.maxAttempts {
                failures += 1
                try await Self.sleep(delay(after: failures))
            } else if !failure.isTransient, response.status != 404, corrections < Self.maxCorrections,
                correct(region: region, date: date, to: failure.region, serverDate: response.date)
            {
                corrections += 1
            } else {
                throw failure.error(hiding: bucket.secret)
            }
        }
    }

    private var remainingPause: Duration? {
        let remaining = state.withLock { $0.pausedUntil } - ContinuousClock.now
        return remaining > .zero ? remaining : nil
    }

    /// Adopts the server's region and time, and returns whether a request was signed with others.
    private func correct(region: String, date: Date, to serverRegion: String?, serverDate: Date?) -> Bool {
        state.withLock { state in
            var isCorrected = false
            if let serverRegion, serverRegion != region { (state.region, isCorrected) = (serverRegion, true) }
            if let serverDate, abs(serverDate.timeIntervalSince(date)) > 240 {
                (state.clockOffset, isCorrected) = (serverDate.timeIntervalSince(Date()), true)
            }
            return isCorrected
        }
    }

    private func message(for request: Request, digest: String, region: String, at date: Date) -> OutsideHTTPRequest {
        let size = (request.body?.count ?? 0) + request.maxResponseSize
        var message = OutsideHTTPRequest(
            method: request.method, url: bucket.url(of: request.key, in: region) + URLEncoding.query(request.query),
            headers: request.headers, body: request.body, timeout: .seconds(30 + size / Self.minSpeed),
            maxResponseSize: request.maxResponseSize)
        guard !bucket.keyID.isEmpty else { return message }
        // A signature covers values without repeated spaces, but not every server removes them before it checks one.
        message.headers = message.headers.mapValues { $0.split(separator: " ").joined(separator: " ") }
        message.headers[SigV4Signer.digestHeader] = digest
        return SigV4Signer(accessKeyID: bucket.keyID, secretAccessKey: bucket.secret, region: region, service: "s3")
            .sign(message, at: date)
    }

    private func delay(after attempts: Int) -> Duration {
        Backoff(from: backoff, to: Self.maxDelay).delay(doublings: attempts - 1) * Double.random(in: 0.5...1)
    }

    private static func sleep(_ duration: Duration) async throws(S3Error) {
        do {
            try await Task.sleep(for: duration)
        } catch {
            throw S3Error(.unavailable, "the request was cancelled")
        }
    }
}
