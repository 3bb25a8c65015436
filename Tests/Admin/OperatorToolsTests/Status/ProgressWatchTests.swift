import LinuxPlatform
import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

struct ProgressWatchTests {
    private let directory = try? TemporaryFolder()
    private let request = GetIdentifyResult(number: 1)
    private let maxWait = Duration.milliseconds(20)

    private func makeWatch(at path: String) -> ProgressWatch<GetIdentifyResult> {
        ProgressWatch(request, on: ControlClient(path: path, timeout: .seconds(30)), maxWait: maxWait)
    }

    private func watchLine(after reply: ControlReply) throws -> String {
        try WatchRequest(request.line, seen: WatchRequest.digest(of: reply.line), maxWait: maxWait).line
    }

    @Test("the first step is a plain request, and each later one names the last reply")
    func steps() async throws {
        let path = try #require(directory).file("s")
        let replies = ["a", "b", "c"].map { ControlReply.success($0) }
        let daemon = try FakeDaemon.serveInTurn(replies.map { try $0.line }, at: path)
        let watch = makeWatch(at: path)
        let outputs = try replies.map { _ in try watch.next() }
        #expect(outputs == replies)
        let expected = try [request.line, watchLine(after: replies[0]), watchLine(after: replies[1])]
        #expect(await daemon.value() == expected)
    }

    @Test("a daemon that refuses a watch is polled, after a pause", arguments: ["unknown command", "can't start"])
    func fallback(refusal: String) async throws {
        let path = try #require(directory).file("s")
        let replies: [ControlReply] = [.success("a"), .failure(refusal), .success("b")]
        let daemon = try FakeDaemon.serveInTurn(replies.map { try $0.line }, at: path)
        let (watch, start) = (makeWatch(at: path), ContinuousClock.now)
        let outputs = try [watch.next(), watch.next()]
        #expect(outputs.map(\.message) == ["a", "b"])
        #expect(start.duration(to: .now) >= maxWait / 2)
        let expected = try [request.line, watchLine(after: replies[0]), request.line]
        #expect(await daemon.value() == expected)
    }

    @Test("a watch goes on when the daemon is back, and doesn't spin until then")
    func restart() async throws {
        let path = try #require(directory).file("s")
        let (watch, start) = (makeWatch(at: path), ContinuousClock.now)
        for _ in 0..<3 { #expect(throws: ControlClient.Failure.self) { try watch.next() } }
        #expect(start.duration(to: .now) >= maxWait)
        let daemon = try FakeDaemon.serveInTurn([ControlReply.success("back").line], at: path)
        let output = try watch.next()
        #expect(output.message == "back")
        _ = await daemon.value()
    }
}
