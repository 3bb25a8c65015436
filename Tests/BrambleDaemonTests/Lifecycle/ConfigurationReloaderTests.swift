import Glibc
import LinuxPlatform
import Logging
import Testing

@testable import BrambleDaemon
@testable import Settings
@testable import TestSupport

@Suite("A bad file never takes a working configuration away")
struct ConfigurationReloaderTests {
    let directory: TemporaryFolder
    let path: String
    let reloader: ConfigurationReloader

    /// A reloader for a file that says `port = 8080`.
    init() throws {
        directory = try TemporaryFolder()
        path = directory.file("bramble.toml")
        try TestFiles.write("[cluster]\nport = 8080\n", to: path)
        let file = ConfigurationFile(path)
        reloader = ConfigurationReloader(
            file, current: try #require(file.read(hostName: ConfigurationFile.hostName).configuration),
            files: NodeFiles(directory: directory.path), threshold: LogThreshold(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func changes() -> [String]? {
        if case .accepted(_, let changes, _) = reloader.read() { changes.map(\.description) } else { nil }
    }

    @Test("a bad file is refused with what is wrong, and the next good one is compared with the running values")
    func keepsLastGood() throws {
        try TestFiles.write("[cluster]\nport = \"x\"\n[log]\nlevel = \"debug\"\n", to: path)
        guard case .rejected(let problems) = reloader.read() else {
            Issue.record("it was accepted")
            return
        }
        #expect(problems.contains { $0.path == "cluster.port" && $0.line == 2 && $0.severity == .error })
        try TestFiles.write("[cluster]\nport = 9090\n", to: path)
        #expect(changes() == ["cluster.port: 8080 -> 9090 (needs a restart)"])
    }

    @Test("a setting needs a restart for as long as it differs from its running value")
    func comparesWithRunningValues() throws {
        func reload(port: Int) throws -> [String]? {
            try TestFiles.write("[cluster]\nport = \(port)\n[log]\nlevel = \"debug\"\n", to: path)
            return changes()
        }
        let pending = "cluster.port: 8080 -> 9090 (needs a restart)"
        #expect(try reload(port: 9090) == [pending, "log.level: \"info\" -> \"debug\""])
        #expect(try reload(port: 9090) == [pending])
        #expect(try reload(port: 9091) == ["cluster.port: 8080 -> 9091 (needs a restart)"])
        #expect(try reload(port: 8080) == [])
    }

    @Test("settings that need a restart keep their running values, and the others change")
    func keepsRunningValues() throws {
        try TestFiles.write(
            "[cluster]\nport = 9090\n[https]\nredirect = true\n[floating]\naddresses = [\"192.0.2.250\"]\nmdns = \"kitchen\"\n",
            to: path)
        guard case .accepted(let configuration, _, _) = reloader.read() else {
            Issue.record("it was rejected")
            return
        }
        #expect(configuration.cluster.port == 8080)
        #expect(configuration.https.redirectsHTTP)
        #expect(configuration.floating.addresses.isEmpty)
        #expect(configuration.floating.mdnsName == "kitchen")
    }

    @Test("a file that has gone is refused")
    func survivesRemoval() throws {
        unlink(path)
        guard case .rejected(let problems) = reloader.read() else {
            Issue.record("it was accepted")
            return
        }
        #expect(problems.first?.description.contains("there is no such file") == true)
    }
}
