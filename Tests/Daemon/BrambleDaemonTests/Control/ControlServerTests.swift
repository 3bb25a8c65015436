import ControlAPI
import Glibc
import LinuxPlatform
import Testing
import Wire

@testable import BrambleDaemon
@testable import TestSupport

@Suite("The control socket's connections", .timeLimit(.minutes(10)))
struct ControlServerTests {
    /// A server whose questions are answered when the test says so.
    private struct Fixture {
        let path: String
        let poller: Poller
        var server: ControlServer
        var asked: [ControlServer.RequestLine] = []

        init(_ directory: String) throws {
            path = directory + "/control.sock"
            poller = try Poller()
            server = try ControlServer(path: path)
            try server.register(with: poller)
        }

        /// Deals with what comes in until there are so many questions.
        mutating func listen(until count: Int) throws {
            while asked.count < count {
                for event in try poller.wait(until: nil) {
                    if let question = server.handle(event, poller: poller) { asked.append(question) }
                }
            }
        }

        /// Deals with what is there now.
        mutating func look() throws {
            for event in try poller.wait(until: .zero) {
                if let question = server.handle(event, poller: poller) { asked.append(question) }
            }
        }

        mutating func answer(_ question: ControlServer.RequestLine, _ text: String) {
            if let next = server.respond(text, to: question.connection, poller: poller) { asked.append(next) }
        }
    }

    @Test("answers keep the order of their requests on a connection, and others are answered meanwhile")
    func order() throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        var fixture = try Fixture(place.path)
        let (first, second) = (try UnixClient(path: fixture.path), try UnixClient(path: fixture.path))
        try first.send(line: "slow\nquick")
        try fixture.listen(until: 1)
        try second.send(line: "other")
        try fixture.listen(until: 2)
        #expect(fixture.asked.map(\.line) == ["slow", "other"], "one question of each at a time")
        fixture.answer(fixture.asked[1], "to the other")
        #expect(try second.receiveLine() == "to the other")
        fixture.answer(fixture.asked[0], "to the slow one")
        #expect(fixture.asked.map(\.line) == ["slow", "other", "quick"])
        fixture.answer(fixture.asked[2], "to the quick one")
        #expect(try first.receiveLine() == "to the slow one")
        #expect(try first.receiveLine() == "to the quick one")
    }

    @Test("who asks without end and reads nothing is not listened to, and holds nobody up")
    func stuck() throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        var fixture = try Fixture(place.path)
        let (stuck, other) = (try UnixClient(path: fixture.path), try UnixClient(path: fixture.path))
        try stuck.send(line: Array(repeating: "more", count: 1000).joined(separator: "\n"))
        try fixture.listen(until: 1)
        // Longer than what the kernel keeps for who does not read.
        let answer = String(repeating: "x", count: 900_000)
        fixture.answer(fixture.asked[0], answer)
        for _ in 0..<100 { try fixture.look() }
        #expect(fixture.asked.count == 1)
        try other.send(line: "status")
        try fixture.listen(until: 2)
        #expect(fixture.asked[1].line == "status")
        fixture.answer(fixture.asked[1], "here")
        #expect(try other.receiveLine() == "here")
        withExtendedLifetime(stuck) {}
    }

    @Test("long requests arrive with their user until the budget is spent, and short ones always do")
    func budget() async throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        var fixture = try Fixture(place.path)
        let (path, length) = (fixture.path, Signature.maxLength)
        let fitting = ControlServer.maxTotalByteCount / length
        let long = String(repeating: "x", count: length)
        /// Sends a line on a new connection, and returns the answer; nil if the connection was closed.
        @Sendable func ask(_ line: String) -> String? {
            guard let client = try? UnixClient(path: path, timeout: .seconds(50)) else { return nil }
            try? client.send(line: line)
            return try? client.receiveLine()
        }
        var waiting: [NamedThread<String?>] = []
        for count in 1...fitting {
            waiting.append(try NamedThread(name: "client") { ask(long) })
            try fixture.listen(until: count)
        }
        let late = try NamedThread(name: "client") { [ask(long), ask("status")] }
        try fixture.listen(until: fitting + 1)
        for question in fixture.asked { fixture.answer(question, "\(question.line.utf8.count)") }
        #expect(await late.value() == [nil, "6"])
        for thread in waiting { #expect(await thread.value() == "\(length)") }
        #expect(fixture.asked.allSatisfy { $0.userID == geteuid() })
    }

    @Test("a request of somebody who has hung up is carried out, and costs nothing while it is")
    func hungUp() throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        var fixture = try Fixture(place.path)
        do {
            let client = try UnixClient(path: fixture.path)
            try client.send(line: "drain")
        }
        try fixture.listen(until: 1)
        #expect(fixture.asked.map(\.line) == ["drain"])
        #expect(try fixture.poller.wait(until: .zero).isEmpty, "the poller has nothing to say of it")
        fixture.answer(fixture.asked[0], "done")
        #expect(try fixture.poller.wait(until: .zero).isEmpty)
    }
}
