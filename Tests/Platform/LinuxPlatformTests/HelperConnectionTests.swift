import Glibc
import Testing

@testable import LinuxPlatform

@Suite("The client of the helpers", .timeLimit(.minutes(5)))
struct HelperConnectionTests {
    private typealias Failure = HelperConnection.Failure

    /// Calls a helper that sends `response`. Afterwards, it closes the connection if `closes` is true.
    private func call(response: String, closes: Bool = true, timeout: Duration = .seconds(200)) async throws -> Result<
        [Int], Failure
    > {
        let folder = try TemporaryFolder()
        let path = folder.path + "/s"
        let listener = try UnixListener(path: path)
        async let result = Self.call(path, timeout: timeout)
        let channel = try await accept(listener)
        #expect(try await BlockingThread.run(name: "test-helper") { try channel.receiveLine() } == "count 2")
        if !response.isEmpty { try channel.send(line: response) }
        if closes { channel.close() }
        let outcome = await result
        withExtendedLifetime(channel) {}
        return outcome
    }

    private static func call(_ path: String?, timeout: Duration = .seconds(200)) async -> Result<[Int], Failure> {
        do throws(Failure) {
            return .success(
                try await HelperConnection.call("count 2", at: path, unit: "a.socket", timeout: timeout, maxValues: 2) {
                    Int($0)
                })
        } catch {
            return .failure(error)
        }
    }

    private func accept(_ listener: UnixListener) async throws -> UnixChannel {
        while true {
            if let channel = try listener.acceptChannel() { return channel }
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    private func noAnswer(_ reason: String) -> Result<[Int], Failure> {
        .failure(
            Failure(
                description: "Bramble's helper doesn't answer there (\(reason)). "
                    + "`systemctl status a.socket` on that node shows why"))
    }

    @Test("a command returns the lines before `ok` that the parser accepts")
    func success() async throws { #expect(try await call(response: "1\nother\n2\nok\n3") == .success([1, 2])) }

    @Test("the helper's reason is reported without control characters")
    func reportedFailure() async throws {
        let reason = "no\\u{1b}    way"
        let failure = Failure(description: "Bramble's helper has failed there: \(reason)", reportedReason: reason)
        #expect(try await call(response: "1\nerror no\u{1b}\tway") == .failure(failure))
    }

    @Test("output that ends early or exceeds a limit is no result")
    func limits() async throws {
        #expect(try await call(response: "1") == noAnswer("it gave no result"))
        #expect(try await call(response: "1\n2\n3\nok") == noAnswer("it gave no result"))
        #expect(try await call(response: String(repeating: "x", count: 32_769)) == noAnswer("Message too long"))
    }

    @Test("a silent helper runs into the timeout")
    func timeout() async throws {
        let result = try await call(response: "", closes: false, timeout: .milliseconds(50))
        // On a slow machine, the time is up before the first read.
        #expect([noAnswer("Connection timed out"), noAnswer("it gave no result")].contains(result))
    }

    @Test("a cancelled task sends its command, and doesn't wait for the response")
    func cancellation() async throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/s"
        let listener = try UnixListener(path: path)
        let task = Task { await Self.call(path, timeout: .seconds(3600)) }
        task.cancel()
        #expect(await task.value == noAnswer("it gave no result"))
        let channel = try await accept(listener)
        #expect(try channel.receiveLine() == "count 2")
    }

    @Test("without a helper, a command fails")
    func missing() async throws {
        let folder = try TemporaryFolder()
        #expect(await Self.call(folder.path + "/none") == noAnswer("No such file or directory"))
        let result = await Self.call(nil)
        #expect(throws: Failure.self) { try result.get() }
    }

    @Test("the bytes after a delimiter are left for the next reader")
    func delimiter() throws {
        let folder = try TemporaryFolder()
        let listener = try UnixListener(path: folder.path + "/s")
        let helper = try HelperConnection(path: folder.path + "/s")
        let connection = try #require(try listener.accept())
        #expect(try helper.send(Array("sources".utf8)[...]))
        var chunks: [String] = []
        try connection.send("printed")
        let isEnd = try helper.receive(upTo: 0) { bytes in
            chunks.append(String(decoding: bytes, as: UTF8.self))
            if chunks.count == 1 { try? connection.send(" more\0archive") }
            return true
        }
        #expect(isEnd && chunks == ["printed", " more"])
        #expect(try helper.receive(maxCount: 4) == Array("arch".utf8)[...])
        #expect(try helper.receive() == Array("ive".utf8)[...])
    }

    @Test("a helper that has closed the connection causes no error")
    func closed() throws {
        let folder = try TemporaryFolder()
        let listener = try UnixListener(path: folder.path + "/s")
        let helper = try HelperConnection(path: folder.path + "/s")
        do { _ = try #require(try listener.accept()) }
        #expect(try helper.receive() == nil)
        #expect(try !helper.send([1, 2, 3]))
    }

    @Test("a read ends after the idle timeout")
    func idleTimeout() throws {
        let folder = try TemporaryFolder()
        let listener = try UnixListener(path: folder.path + "/s")
        let helper = try HelperConnection(path: folder.path + "/s", idleTimeoutSeconds: 1)
        let error = #expect(throws: SystemError.self) { try helper.receive() }
        #expect(error?.code == EAGAIN)
        withExtendedLifetime(listener) {}
    }
}
