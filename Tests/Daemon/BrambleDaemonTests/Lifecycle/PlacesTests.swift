import LinuxPlatform
import Logging
import Testing

@testable import BrambleDaemon
@testable import Settings
@testable import TestSupport

struct PlacesTests {
    private static func write(_ directory: String, port: UInt16) throws -> ConfigurationFile {
        let path = directory + "/bramble.toml"
        let text = """
            [cluster]
            key = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
            port = \(port)
            [node]
            data = "\(directory)/data"
            control = "\(directory)/control.sock"
            """
        try TestFiles.write(text, to: path)
        return ConfigurationFile(path)
    }

    private static func startupError(_ file: ConfigurationFile) -> StartupError? {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        do throws(StartupError) {
            _ = try Bootstrap(file, threshold: LogThreshold(), logger: logger)
            return nil
        } catch {
            return error
        }
    }

    @Test("a start that finds its UDP port taken leaves nothing on the disk")
    func takenPort() throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        let directory = place.path
        let taken = try GossipSocket(port: 0)
        let file = try Self.write(directory, port: taken.port)
        let startupError = try #require(Self.startupError(file))
        #expect(startupError.problems.contains { $0.contains("UDP port \(taken.port)") })
        #expect(startupError.readResult == file.read())
        #expect(TestFiles.list(directory) == ["bramble.toml"])
    }

    @Test("a start that finds its control socket taken leaves nothing on the disk")
    func takenSocket() throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        let directory = place.path
        let free = try GossipSocket(port: 0).port
        let file = try Self.write(directory, port: free)
        let taken = try UnixListener(path: directory + "/control.sock")
        let startupError = try #require(Self.startupError(file))
        #expect(startupError.problems.contains { $0.contains("control.sock") })
        #expect(TestFiles.list(directory) == ["bramble.toml", "control.sock"])
        withExtendedLifetime(taken) {}
    }

    @Test("an edit between the failure and the wait is noticed", .timeLimit(.minutes(10)))
    func editInBetween() async throws {
        let file = ConfigurationFile("/nonexistent/bramble.toml")
        let earlier = Configuration.parse("", file: "bramble.toml", hostName: "pi")
        let watch = StartupRetryMonitor(StartupError(earlier), file: file)
        try await watch.run()
        #expect(!Task.isCancelled, "it only ended at the time limit")
    }
}
