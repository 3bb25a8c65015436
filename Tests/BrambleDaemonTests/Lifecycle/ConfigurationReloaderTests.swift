import Glibc
import Logging
import Testing

@testable import BrambleDaemon
@testable import Settings
@testable import TestSupport

@Suite("A bad file never takes a working configuration away")
struct ConfigurationReloaderTests {
    let directory: TemporaryDirectory
    let path: String
    let reloader: ConfigurationReloader

    /// A reloader for a file that says `port = 8080`.
    init() throws {
        directory = try TemporaryDirectory()
        path = directory.file("bramble.toml")
        try TestFiles.write("[http]\nport = 8080\n", to: path)
        let file = ConfigurationFile(path)
        reloader = ConfigurationReloader(
            file, current: try #require(file.read(hostName: ConfigurationFile.hostName).configuration),
            files: NodeFiles(directory: directory.path), threshold: LogThreshold(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func changes() -> [String]? {
        if case .accepted(_, let changes, _) = reloader.read() { changes.map(\.description) } else { nil }
    }

    @Test("a bad file is refused with what is wrong, and the next good one is compared with the last good one")
    func keepsLastGood() throws {
        try TestFiles.write("[http]\nport = \"x\"\n[log]\nlevel = \"debug\"\n", to: path)
        guard case .rejected(let problems) = reloader.read() else {
            Issue.record("it was accepted")
            return
        }
        #expect(problems.contains { $0.path == "http.port" && $0.line == 2 && $0.severity == .error })
        try TestFiles.write("[http]\nport = 9090\n", to: path)
        #expect(changes() == ["http.port: 8080 -> 9090 (needs a restart)"])
        #expect(changes() == [], "it is in force now")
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
