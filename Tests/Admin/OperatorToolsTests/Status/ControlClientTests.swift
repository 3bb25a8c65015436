import LinuxPlatform
import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

struct ControlClientTests {
    let directory = try? TemporaryFolder()

    @Test("the report comes over the socket")
    func reports() async throws {
        let path = try #require(directory).file("s")
        let daemon = try FakeDaemon.serveOnce(
            at: path, answering: [try GetStatus.reply(SampleReports.withTwoHolders).line])
        #expect(try ControlClient(path: path).status() == SampleReports.withTwoHolders)
        #expect(await daemon.value() == #"{"command":"status"}"#)
    }

    @Test("a refusal is told in the daemon's words")
    func refuses() async throws {
        let path = try #require(directory).file("s")
        let daemon = try FakeDaemon.serveOnce(at: path, answering: [try ControlReply.failure("no such node").line])
        #expect {
            try ControlClient(path: path).send(IdentifyNode(node: "x"))
        } throws: { "\($0)" == "no such node" }
        _ = await daemon.value()
    }

    @Test("an answer that is no reply is told as such", arguments: ["", "garbage", "{\"ok\":true}"])
    func garbled(line: String) async throws {
        let path = try #require(directory).file("s")
        let daemon = try FakeDaemon.serveOnce(at: path, answering: [line])
        #expect { try ControlClient(path: path).status() } throws: {
            "\($0)".contains("can't understand the answer from \(path)")
        }
        _ = await daemon.value()
    }

    @Test("a daemon that hangs up, or is not there, is told with the path and what to do")
    func unreachable() async throws {
        let path = try #require(directory).file("s")
        #expect { try ControlClient(path: path).status() } throws: {
            "\($0)".contains(path) && "\($0)".contains("systemctl status bramble")
        }
        let daemon = try FakeDaemon.serveOnce(at: path, answering: [])
        #expect { try ControlClient(path: path).status() } throws: { "\($0)".contains("closed the connection") }
        _ = await daemon.value()
    }

    @Test("a daemon that does not answer is given up after the timeout")
    func timesOut() throws {
        let path = try #require(directory).file("s")
        let listener = try UnixListener(path: path)
        #expect { try ControlClient(path: path, timeout: .milliseconds(50)).status() } throws: {
            "\($0)".contains(path)
        }
        withExtendedLifetime(listener) {}
    }
}
