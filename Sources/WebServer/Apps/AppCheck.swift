public import Balancing
internal import Exchange
internal import Glibc
internal import NIOCore
public import Wire

/// Finds out whether an app on this node is well, by asking it as a visitor would.
public enum AppCheck {
    /// How long it may take.
    private static let patience = TimeAmount.seconds(2)

    /// Asks the app at this port for `path`, or only connects if that is empty. Nil if it is well: the status is `highest` at most.
    /// `address` is the machine's own. Some programs listen nowhere else; and if there is no path, the port has to be open there.
    public static func run(
        port: UInt16, path: String, at address: IPAddress? = nil, highest: UInt16 = 399
    ) async -> CopyProblem? {
        do { return try await begin(port, path, address, highest).get() } catch { return .broken }
    }

    /// The addresses that a backup's name stands for, as the system knows them. It may take a while.
    public static func addresses(of backup: WebOrigin) -> [IPAddress] {
        [AF_INET, AF_INET6].flatMap { OutsideResolver.addresses(of: backup.host, $0) }
    }

    /// The same for a thread that may wait.
    public static func wait(
        port: UInt16, path: String, at address: IPAddress? = nil, highest: UInt16 = 399
    ) -> CopyProblem? {
        do { return try begin(port, path, address, highest).wait() } catch { return .broken }
    }

    /// Whether a program listens at this port for the machine itself, and not at its `address` for others. It waits.
    public static func isForLocalhostOnly(port: UInt16, besides address: IPAddress) -> Bool {
        let channel = try? LocalConnection.open("\(address)", port, patience, LocalConnection.eventLoop).wait()
        channel?.close(promise: nil)
        return channel == nil && wait(port: port, path: "") == nil
    }

    private static func begin(
        _ port: UInt16, _ path: String, _ address: IPAddress?, _ highest: UInt16
    ) -> EventLoopFuture<CopyProblem?> {
        let eventLoop = LocalConnection.eventLoop
        let answer = eventLoop.makePromise(of: CopyProblem?.self)
        let opening =
            if path.isEmpty, let address {
                LocalConnection.open(at: address, port: port, within: patience, on: eventLoop)
            } else {
                LocalConnection.open(to: port, besides: address, within: patience, on: eventLoop)
            }
        opening.whenComplete { result in
            switch result {
            case .success(let channel) where path.isEmpty:
                channel.close(promise: nil)
                answer.succeed(nil)
            case .success(let channel): ask(for: path, at: port, over: channel, highest, answer)
            case .failure(let error): answer.succeed(CopyProblem(error))
            }
        }
        return answer.futureResult
    }

    private static func ask(
        for path: String, at port: UInt16, over channel: any Channel, _ highest: UInt16,
        _ answer: EventLoopPromise<CopyProblem?>
    ) {
        let connection = AppConnection(to: ServedCopy(node: nil, place: .here(port: port)))
        guard channel.isActive, (try? channel.pipeline.syncOperations.addHandler(connection)) != nil else {
            channel.close(promise: nil)
            return answer.succeed(.broken)
        }
        let listener = CheckListener(answer, over: connection, highest: highest)
        let timeout = channel.eventLoop.assumeIsolated().scheduleTask(in: patience) { listener.end(.silent) }
        answer.futureResult.whenComplete { _ in timeout.cancel() }
        connection.begin(AppRequest(checking: path), for: listener)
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

extension AppRequest {
    /// The request of a check.
    fileprivate init(checking path: String) {
        self.init(
            asking: ByteBuffer(
                string: "GET \(path) HTTP/1.1\r\nHost: localhost\r\nUser-Agent: bramble\r\nConnection: close\r\n\r\n"))
    }
}
