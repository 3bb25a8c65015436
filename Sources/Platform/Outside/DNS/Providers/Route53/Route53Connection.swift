internal import FoundationEssentials
internal import Synchronization
internal import Wire

/// Sends signed requests to Route 53. It retries while Route 53 is busy, and corrects for a wrong clock.
final class Route53Connection: Sendable {
    /// Route 53 allows an account five requests a second.
    static let requestInterval = Duration.milliseconds(200)
    private static let maxAttempts = 4
    private static let namespace = "https://route53.amazonaws.com/doc/2013-04-01/"

    private let signer: SigV4Signer
    private let endpoint: String
    private let http: any OutsideHTTPTransport
    private let interval: Duration
    private let pacer: RequestPacer
    /// Route 53's time minus this node's, in seconds. A Pi has no clock that runs while it is off.
    private let clockOffset = Mutex<Double>(0)

    init(signer: SigV4Signer, endpoint: String?, http: any OutsideHTTPTransport, interval: Duration) {
        self.signer = signer
        self.endpoint = URLEncoding.base(endpoint ?? "https://route53.amazonaws.com") + "/2013-04-01"
        self.http = http
        self.interval = interval
        pacer = RequestPacer(interval: interval)
    }

    /// The root element of the response.
    func send(
        _ method: String, _ path: String, query: [(String, String)] = [], body: XMLTree? = nil
    ) async throws(DNSProviderError) -> XMLTree {
        var request = OutsideHTTPRequest(method: method, url: endpoint + path + URLEncoding.query(query))
        if let body {
            request.body = Array(body.serialized(namespace: Self.namespace).utf8)
            request.headers["Content-Type"] = "application/xml"
        }
        for attempt in 1...Self.maxAttempts {
            let date = Date() + clockOffset.withLock { $0 }
            let response = try await pacer.send(signer.sign(request, at: date), to: "Route 53", over: http)
            switch Route53Response(response, hiding: [signer.secretAccessKey]) {
            case .success(let root): return root
            case .failure(let error): throw error
            case .badSignature(let error):
                // AWS accepts five minutes of skew.
                guard let serverDate = response.date,
                    abs(serverDate.timeIntervalSince(date)) > 240, attempt < Self.maxAttempts
                else { throw error }
                clockOffset.withLock { $0 = serverDate.timeIntervalSince(Date()) }
            case .busy:
                if let delay = response.retryAfter { throw await pacer.pause(for: delay) }
                guard attempt < Self.maxAttempts else { break }
                let delay = Backoff(from: interval, to: .seconds(60)).delay(doublings: attempt)
                try? await Task.sleep(for: delay * Double.random(in: 0.5...1))
            }
        }
        throw await pacer.pause(for: .seconds(5))
    }
}
