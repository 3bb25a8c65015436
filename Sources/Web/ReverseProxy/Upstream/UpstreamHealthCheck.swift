public import Balancing
internal import Exchange
internal import Glibc
internal import NIOCore
public import Wire

/// An active health check of an app on this node. It sends a request like a client's.
public struct UpstreamHealthCheck: Hashable, Sendable {
    private let port: UInt16
    private let path: String
    /// The candidates for the `Host` header, with the one that passed most recently first.
    private var hosts: [String]
    private var hasPassed = false
    private let isSecure: Bool
    /// This node's network address, tried if the app doesn't listen on localhost.
    public var address: IPAddress?
    /// The highest status code that counts as healthy.
    public var maxStatus: UInt16 = 399

    private static let timeout = TimeAmount.seconds(2)
    /// The statuses with which frameworks and virtual hosts reject an unknown `Host`.
    private static let unknownHostProblems: [UpstreamProblem?] = [400, 403, 404, 421].map { .badStatus($0) }

    /// Creates a check that requests `path`, or only connects if `path` is empty. `isSecure` means that clients use
    /// HTTPS.
    public init(port: UInt16, path: String, hosts: [String] = [], isSecure: Bool = false) {
        (self.port, self.path, self.isSecure) = (port, path, isSecure)
        self.hosts = hosts.isEmpty ? ["localhost"] : hosts
    }

    /// Runs the check, and returns nil if the app is healthy. Remembers which host the app accepted.
    public mutating func run() async -> UpstreamProblem? {
        let (problem, index) = (try? await checkHosts(from: 0).get()) ?? (.connectionBroken, 0)
        guard problem == nil else { return problem }
        hosts.swapAt(0, index)
        hasPassed = true
        return nil
    }

    /// Runs the check, blocking the calling thread. Returns nil if the app is healthy.
    public func runBlocking() -> UpstreamProblem? { ((try? checkHosts(from: 0).wait()) ?? (.connectionBroken, 0)).0 }

    /// Resolves a backup server's host name with the system resolver. This call blocks.
    public static func resolveAddresses(of backup: WebOrigin) -> [IPAddress] {
        [AF_INET, AF_INET6].flatMap { ExternalHostResolver.addresses(of: backup.host, $0) }
    }

    /// Tries the hosts in order until the app accepts one, and returns nil with that host's index. If none passes,
    /// returns the problem of the first.
    private func checkHosts(from index: Int) -> EventLoopFuture<(UpstreamProblem?, Int)> {
        let attempt = check(host: hosts[index])
        return attempt.flatMap { problem in
            // Until a host has passed, any bad response may mean that the app doesn't know this host.
            let didRespond = problem != nil && problem != .connectionRefused && problem != .timedOut
            guard hasPassed ? Self.unknownHostProblems.contains(problem) : didRespond, index + 1 < hosts.count else {
                return attempt.map { ($0, index) }
            }
            return checkHosts(from: index + 1).map { $0.0 == nil ? $0 : (problem, index) }
        }
    }

    private func check(host: String) -> EventLoopFuture<UpstreamProblem?> {
        let eventLoop = LocalConnection.eventLoop
        let promise = eventLoop.makePromise(of: UpstreamProblem?.self)
        LocalConnection.open(to: port, fallback: address, within: Self.timeout, on: eventLoop).whenComplete { result in
            switch result {
            case .success(let channel) where path.isEmpty:
                channel.close(promise: nil)
                promise.succeed(nil)
            case .success(let channel): sendRequest(host, over: channel, promise)
            case .failure(let error): promise.succeed(UpstreamProblem(error))
            }
        }
        return promise.futureResult
    }

    private func sendRequest(_ host: String, over channel: any Channel, _ promise: EventLoopPromise<UpstreamProblem?>) {
        let connection = UpstreamConnection(to: Upstream(node: nil, address: .local(port: port)))
        guard channel.isActive, (try? channel.pipeline.syncOperations.addHandler(connection)) != nil else {
            channel.close(promise: nil)
            return promise.succeed(.connectionBroken)
        }
        let delegate = HealthCheckDelegate(promise, over: connection, maxStatus: maxStatus)
        let timeout = channel.eventLoop.assumeIsolated().scheduleTask(in: Self.timeout) { delegate.finish(.timedOut) }
        promise.futureResult.whenComplete { _ in timeout.cancel() }
        connection.startRequest(UpstreamRequest(serialized: ByteBuffer(string: requestHead(for: host))), for: delegate)
    }

    /// The request head, with the clients' scheme: an HTTPS-only app would otherwise redirect, healthy or not.
    private func requestHead(for host: String) -> String {
        "GET \(path) HTTP/1.1\r\nHost: \(host)\r\nUser-Agent: bramble\r\nAccept: */*\r\n"
            + "X-Forwarded-Proto: \(isSecure ? "https" : "http")\r\nConnection: close\r\n\r\n"
    }
}

/// Completes a health check as soon as the response status is known.
private final class HealthCheckDelegate: UpstreamConnectionDelegate {
    private var promise: EventLoopPromise<UpstreamProblem?>?
    private let connection: UpstreamConnection
    private let maxStatus: UInt16

    init(_ promise: EventLoopPromise<UpstreamProblem?>, over connection: UpstreamConnection, maxStatus: UInt16) {
        (self.promise, self.connection, self.maxStatus) = (promise, connection, maxStatus)
    }

    func finish(_ problem: UpstreamProblem?) {
        let promise = promise
        self.promise = nil
        guard let promise else { return }
        connection.close()
        promise.succeed(problem)
    }

    func didReceiveHead(_ head: UpstreamResponseHead) {
        finish(head.status <= maxStatus ? nil : .badStatus(head.status))
    }
    func didFail(_ problem: UpstreamProblem, wasReused: Bool) { finish(problem) }
    func didReceiveBody(_ content: ByteBuffer) {}
    func didCompleteRead() {}
    func didFinishResponse() { finish(nil) }
    func upstreamDidBecomeWritable() {}
    var isDownstreamWritable: Bool { true }
    var isRetryable: Bool { false }
}
