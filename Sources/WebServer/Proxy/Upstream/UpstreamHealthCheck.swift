public import Balancing
internal import Exchange
internal import Glibc
internal import NIOCore
public import Wire

/// Finds out whether an app on this node is healthy, by asking it as a visitor would.
public struct UpstreamHealthCheck: Hashable, Sendable {
    private let port: UInt16
    private let path: String
    /// The candidates for `Host`. The one that passed last is first.
    private var hosts: [String]
    private var hasPassed = false
    private let isSecure: Bool
    /// The machine's own address, for programs that don't listen on localhost.
    public var address: IPAddress?
    /// The highest status that passes.
    public var maxStatus: UInt16 = 399

    private static let timeout = TimeAmount.seconds(2)
    /// What frameworks and virtual hosts answer to a `Host` that they don't know.
    private static let unknownHostProblems: [UpstreamProblem?] = [400, 403, 404, 421].map { .badStatus($0) }

    /// A request for `path` at this port, or only a connection if that is empty. `isSecure`: visitors come over HTTPS.
    public init(port: UInt16, path: String, hosts: [String] = [], isSecure: Bool = false) {
        (self.port, self.path, self.isSecure) = (port, path, isSecure)
        self.hosts = hosts.isEmpty ? ["localhost"] : hosts
    }

    /// Nil if the app is healthy. It remembers which host the app has accepted.
    public mutating func run() async -> UpstreamProblem? {
        let (problem, index) = (try? await checkHosts(from: 0).get()) ?? (.connectionBroken, 0)
        guard problem == nil else { return problem }
        hosts.swapAt(0, index)
        hasPassed = true
        return nil
    }

    /// The same for a thread that may wait.
    public func runBlocking() -> UpstreamProblem? { ((try? checkHosts(from: 0).wait()) ?? (.connectionBroken, 0)).0 }

    /// The addresses that a backup's name stands for, as the system knows them. It may take a while.
    public static func resolveAddresses(of backup: WebOrigin) -> [IPAddress] {
        [AF_INET, AF_INET6].flatMap { ExternalHostResolver.addresses(of: backup.host, $0) }
    }

    /// Tries one host after the other, until the app knows one. The first one's problem is the one to report.
    private func checkHosts(from index: Int) -> EventLoopFuture<(UpstreamProblem?, Int)> {
        let attempt = check(host: hosts[index])
        return attempt.flatMap { problem in
            // Until a host has passed, any answer may mean that the app doesn't know this one.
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

    /// With the scheme that visitors use: an app that insists on HTTPS would answer with a redirect, whatever its health.
    private func requestHead(for host: String) -> String {
        "GET \(path) HTTP/1.1\r\nHost: \(host)\r\nUser-Agent: bramble\r\nAccept: */*\r\n"
            + "X-Forwarded-Proto: \(isSecure ? "https" : "http")\r\nConnection: close\r\n\r\n"
    }
}

/// Wants to know the status alone.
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
