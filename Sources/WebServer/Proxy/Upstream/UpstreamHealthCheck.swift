public import Balancing
internal import Exchange
internal import Glibc
internal import NIOCore
public import Wire

/// Finds out whether an app on this node is healthy, by asking it as a visitor would.
public struct AppCheck: Hashable, Sendable {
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
    private static let unknownHost: [CopyProblem?] = [400, 403, 404, 421].map { .status($0) }

    /// A request for `path` at this port, or only a connection if that is empty. `isSecure`: visitors come over HTTPS.
    public init(port: UInt16, path: String, hosts: [String] = [], isSecure: Bool = false) {
        (self.port, self.path, self.isSecure) = (port, path, isSecure)
        self.hosts = hosts.isEmpty ? ["localhost"] : hosts
    }

    /// Nil if the app is healthy. It remembers which host the app has accepted.
    public mutating func run() async -> CopyProblem? {
        let (problem, index) = (try? await begin(from: 0).get()) ?? (.broken, 0)
        guard problem == nil else { return problem }
        hosts.swapAt(0, index)
        hasPassed = true
        return nil
    }

    /// The same for a thread that may wait.
    public func wait() -> CopyProblem? { ((try? begin(from: 0).wait()) ?? (.broken, 0)).0 }

    /// The addresses that a backup's name stands for, as the system knows them. It may take a while.
    public static func addresses(of backup: WebOrigin) -> [IPAddress] {
        [AF_INET, AF_INET6].flatMap { OutsideResolver.addresses(of: backup.host, $0) }
    }

    /// Tries one host after the other, until the app knows one. The first one's problem is the one to report.
    private func begin(from index: Int) -> EventLoopFuture<(CopyProblem?, Int)> {
        let attempt = begin(host: hosts[index])
        return attempt.flatMap { problem in
            // Until a host has passed, any answer may mean that the app doesn't know this one.
            let isAnswer = problem != nil && problem != .refused && problem != .silent
            guard hasPassed ? Self.unknownHost.contains(problem) : isAnswer, index + 1 < hosts.count else {
                return attempt.map { ($0, index) }
            }
            return begin(from: index + 1).map { $0.0 == nil ? $0 : (problem, index) }
        }
    }

    private func begin(host: String) -> EventLoopFuture<CopyProblem?> {
        let eventLoop = LocalConnection.eventLoop
        let answer = eventLoop.makePromise(of: CopyProblem?.self)
        LocalConnection.open(to: port, besides: address, within: Self.timeout, on: eventLoop).whenComplete { result in
            switch result {
            case .success(let channel) where path.isEmpty:
                channel.close(promise: nil)
                answer.succeed(nil)
            case .success(let channel): ask(host, over: channel, answer)
            case .failure(let error): answer.succeed(CopyProblem(error))
            }
        }
        return answer.futureResult
    }

    private func ask(_ host: String, over channel: any Channel, _ answer: EventLoopPromise<CopyProblem?>) {
        let connection = AppConnection(to: ServedCopy(node: nil, place: .here(port: port)))
        guard channel.isActive, (try? channel.pipeline.syncOperations.addHandler(connection)) != nil else {
            channel.close(promise: nil)
            return answer.succeed(.broken)
        }
        let listener = CheckListener(answer, over: connection, highest: maxStatus)
        let timeout = channel.eventLoop.assumeIsolated().scheduleTask(in: Self.timeout) { listener.end(.silent) }
        answer.futureResult.whenComplete { _ in timeout.cancel() }
        connection.begin(AppRequest(asking: ByteBuffer(string: head(for: host))), for: listener)
    }

    /// With the scheme that visitors use: an app that insists on HTTPS would answer with a redirect, whatever its health.
    private func head(for host: String) -> String {
        "GET \(path) HTTP/1.1\r\nHost: \(host)\r\nUser-Agent: bramble\r\nAccept: */*\r\n"
            + "X-Forwarded-Proto: \(isSecure ? "https" : "http")\r\nConnection: close\r\n\r\n"
    }
}

/// Wants to know the status alone.
private final class CheckListener: AppListener {
    private var answer: EventLoopPromise<CopyProblem?>?
    private let connection: AppConnection
    private let highest: UInt16

    init(_ answer: EventLoopPromise<CopyProblem?>, over connection: AppConnection, highest: UInt16) {
        (self.answer, self.connection, self.highest) = (answer, connection, highest)
    }

    func end(_ problem: CopyProblem?) {
        let answer = answer
        self.answer = nil
        guard let answer else { return }
        connection.close()
        answer.succeed(problem)
    }

    func appAnswered(_ head: AppAnswerHead) { end(head.status <= highest ? nil : .status(head.status)) }
    func appFailed(_ problem: CopyProblem, wasReused: Bool) { end(problem) }
    func appSent(_ content: ByteBuffer) {}
    func appPauses() {}
    func appEnded() { end(nil) }
    func appHasRoom() {}
    var canTakeMore: Bool { true }
    var isRepeatable: Bool { false }
}
