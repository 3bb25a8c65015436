import Glibc
import LinuxPlatform
import Logging
import Releases
import Synchronization
import Testing
import Wire

@testable import BrambleDaemon
@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

@Suite("A folder that a command publishes")
struct PublishSocketServerTests {
    private let directory: TemporaryFolder
    private let folder: String

    init() throws {
        directory = try TemporaryFolder()
        folder = directory.file("public")
        mkdir(folder, 0o755)
        mkdir(folder + "/css", 0o755)
        try write(["index.html", "css/site.css"])
    }

    private func write(_ names: [String]) throws {
        for name in names { try TestFiles.write(name, to: folder + "/" + name) }
    }

    private func publish(_ publishServer: TestPublishServer, isForced: Bool = false) throws -> PublishReport {
        try publishServer.client.publish(folder, PublishOptions(isForced: isForced, origin: "a test")) { _ in }
    }

    private func paths(_ site: ImportedSite?) -> [String]? { site?.manifest.files.map(\.path) }

    @Test("gets into the daemon's store, and is handed on with the options")
    func whole() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let odd = "a\\n\nb\r.html"
        try write([odd, ".env"])
        let steps = Mutex<[PublishProgress]>([])
        let report = try publishServer.client.publish(
            folder, PublishOptions(isForced: true, origin: PublishOrigin.describe(folder))
        ) { step in steps.withLock { $0.append(step) } }
        #expect(report.outcome.number == 7 && report.outcome.rejectionReason == nil)
        #expect(report.files == 3 && report.bytes == UInt64(odd.utf8.count + 22))
        #expect(report.skippedFiles?.ignored.files.map(\.path) == [".env"])
        let site = try #require(publishServer.sites.first)
        #expect(report.outcome.release == site.manifest.id.description)
        #expect(paths(site) == [odd, "css/site.css", "index.html"])
        for entry in site.manifest.files {
            #expect(try publishServer.store.read(entry.object) == Array(entry.path.utf8))
        }
        #expect(publishServer.receivedOptions.first?.isForced == true)
        #expect(publishServer.receivedOptions.first?.origin.hasPrefix("folder public on ") == true)
        #expect(steps.withLock { $0 } == [1, 2, 3].map { .reading(files: $0) } + [.live(nodes: 1, of: 1)])
    }

    @Test("is not read again where it has not changed, be it of a thousand files")
    func unchanged() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        try write((0..<1000).map { "\($0).html" })
        #expect(try publish(publishServer).files == 1002)
        // Files as young as these may change without a new time, so the first import relies on none of them.
        sleep(3)
        #expect(try publish(publishServer).files == 1002)
        try TestFiles.write("new", to: folder + "/7.html")
        #expect(try publish(publishServer).files == 1002)
        #expect(publishServer.sites.map(\.filesRead) == [1002, 1002, 1])
    }

    @Test("isn't waited for without end if the daemon is silent")
    func silentDaemon() throws {
        let publishServer = try TestPublishServer(in: directory.path) { _, _, _ in
            sleep(60)
            return .rejected("late")
        }
        let client = PublishClient(controlPath: publishServer.control, idleTimeout: .milliseconds(50))
        let failure = #expect(throws: PublishClient.Failure.self) {
            try client.publish(folder, PublishOptions(origin: "")) { _ in }
        }
        #expect(failure?.description.contains("stopped answering") == true)
    }

    @Test("needs to be readable for the person only")
    func permissions() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        chmod(folder, 0o700)
        chmod(folder + "/index.html", 0o600)
        #expect(try publish(publishServer).files == 2)
    }

    @Test("is not published when the command ends before all has come", arguments: [false, true])
    func interrupted(isLate: Bool) throws {
        let store = try ObjectStore(directory: directory.file("store"))
        let listener = try UnixListener(path: directory.file("interrupted.sock"))
        do {
            let channel = try UnixChannel(path: directory.file("interrupted.sock"))
            let opening = PublishRequest(source: .folder, name: "public", options: PublishOptions(origin: ""))
            let root = Descriptor(owning: open(folder, O_RDONLY))
            try channel.send(line: try JSONCoding.string(opening), with: root.rawValue)
            let file = Descriptor(owning: open(folder + "/index.html", O_RDONLY))
            try channel.send(line: try FolderUploadLine.file(path: "index.html").text, with: file.rawValue)
            if isLate { try channel.send(line: try FolderUploadLine.end.text) }
            channel.close()
        }
        // The session starts after the disconnect. On its own thread, it could finish between the last line and that.
        let accepted = try listener.acceptChannel()
        PublishSession(
            channel: try #require(accepted), store: store,
            publish: { _, _, _ in
                Issue.record("the site was published")
                return .rejected("")
            },
            compare: { _, _ in }, takeOver: { _, _ in false },
            translator: { NetlifyImport(store: $1, host: $0) }, freeSpaceAdvice: { nil },
            logger: Logger(label: "test")
        ).run()
        let publishServer = try TestPublishServer(in: directory.path, store: store)
        #expect(try publish(publishServer).files == 2)
        #expect(publishServer.sites.count == 1)
    }

    @Test("a folder without a first page is refused before any of it is copied")
    func noFirstPage() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        unlink(folder + "/index.html")
        let report = try publishServer.client.publish(folder, PublishOptions(origin: "")) { _ in }
        #expect(report.outcome.rejectionReason?.contains("no index.html") == true)
        #expect(publishServer.sites.isEmpty)
        #expect(try publishServer.store.releases.isEmpty)
        let forced = try publishServer.client.publish(folder, PublishOptions(isForced: true, origin: "")) { _ in }
        #expect(forced.outcome.rejectionReason == nil)
    }

    @Test("without files is refused, and so is one that is not there")
    func nothing() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        unlink(folder + "/index.html")
        unlink(folder + "/css/site.css")
        try write([".hidden"])
        let refusal = try #require(try publish(publishServer).outcome.rejectionReason)
        #expect(refusal.contains("no file to serve") && refusal.hasSuffix("Nothing was published."))
        let error = #expect(throws: PublishClient.Failure.self) {
            try publishServer.client.publish(folder + "/no", PublishOptions(origin: "")) { _ in }
        }
        #expect(error?.description.contains("public/no doesn't exist") == true)
        #expect(publishServer.sites.isEmpty)
    }

    @Test("may not silently lose a page that people can read")
    func unreadable() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        #expect(try publish(publishServer).files == 2)
        let site = try #require(publishServer.sites.first)
        try publishServer.store.activate(try publishServer.store.save(site.manifest))
        let report = try handOver(publishServer, leavingOut: "css/site.css", isForced: false)
        #expect(report.outcome.rejectionReason?.contains("css/site.css can't be read") == true)
        let forced = try handOver(publishServer, leavingOut: "css/site.css", isForced: true)
        #expect(
            forced.outcome.rejectionReason == nil && forced.skippedFiles?.problems.files.map(\.path) == ["css/site.css"]
        )
    }

    private func handOver(_ publishServer: TestPublishServer, leavingOut path: String, isForced: Bool) throws
        -> PublishReport
    {
        let channel = try UnixChannel(path: directory.file("publish.sock"))
        let options = PublishOptions(isForced: isForced, origin: "")
        let root = Descriptor(owning: open(folder, O_RDONLY))
        try channel.send(
            line: try JSONCoding.string(PublishRequest(source: .folder, name: "public", options: options)),
            with: root.rawValue)
        let file = Descriptor(owning: open(folder + "/index.html", O_RDONLY))
        // The daemon may have refused it by now.
        try? channel.send(line: try FolderUploadLine.skipped(SkippedFile(path: path, reason: .unreadable(EACCES))).text)
        try? channel.send(line: try FolderUploadLine.file(path: "index.html").text, with: file.rawValue)
        try? channel.send(line: try FolderUploadLine.end.text)
        while let line = try channel.receiveLine(until: MonotonicClock.now().advanced(by: .seconds(10))) {
            if let report = try JSONCoding.decode(PublishReply.self, from: line.utf8).report { return report }
        }
        throw TestFiles.Failure(call: "get an answer")
    }

    @Test("what is no file, or has no site's path, does no harm", arguments: ["../up.html", "/etc/passwd", "a//b", ""])
    func oddPaths(path: String) throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let channel = try UnixChannel(path: directory.file("publish.sock"))
        let root = Descriptor(owning: open(folder, O_RDONLY))
        let opening = PublishRequest(source: .folder, name: "public", options: PublishOptions(origin: ""))
        try channel.send(line: try JSONCoding.string(opening), with: root.rawValue)
        let file = Descriptor(owning: open(folder + "/index.html", O_RDONLY))
        try channel.send(line: try FolderUploadLine.file(path: path).text, with: file.rawValue)
        let answer = try #require(try channel.receiveLine(until: MonotonicClock.now().advanced(by: .seconds(10))))
        #expect(answer.contains("refusal"))
        #expect(publishServer.sites.isEmpty)
    }

    @Test("junk is answered")
    func junk() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let deadline = MonotonicClock.now().advanced(by: .seconds(10))
        let first = try UnixChannel(path: directory.file("publish.sock"))
        try first.send(line: "GET / HTTP/1.1")
        #expect(try first.receiveLine(until: deadline)?.contains("doesn't understand") == true)
        #expect(try first.receiveLine(until: deadline) == nil)
        withExtendedLifetime(publishServer) {}
    }

    @Test("one too many is told to wait")
    func busy() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let silent = try (0..<PublishSocketServer.maxSessions).map { _ in
            try UnixChannel(path: directory.file("publish.sock"))
        }
        #expect(try publish(publishServer).outcome.rejectionReason?.contains("Too many sites") == true)
        for channel in silent { channel.close() }
        var report = try publish(publishServer)
        for _ in 0..<100 where report.outcome.rejectionReason != nil {
            usleep(10_000)
            report = try publish(publishServer)
        }
        #expect(report.files == 2)
    }

    @Test("objects stay in the store until they have been published, whatever is tidied up meanwhile")
    func collection() throws {
        let found = Mutex<[Bool]>([])
        let store = try ObjectStore(directory: directory.path + "/store")
        let publishServer = try TestPublishServer(in: directory.path, store: store) { site, _, _ in
            _ = try? store.removeUnreferenced(keeping: [])
            found.withLock { all in
                for entry in site.manifest.files { all.append((try? store.contains(entry.object)) == true) }
            }
            return .rejected("Not today.")
        }
        #expect(try publish(publishServer).outcome.rejectionReason == "Not today.")
        #expect(found.withLock { $0 } == [true, true])
        #expect(try store.removeUnreferenced(keeping: []).objects == 2)
    }

    @Test(
        "the publish socket is beside the control socket",
        arguments: [
            ("/run/bramble/control.sock", "/run/bramble/publish.sock"), ("/tmp/a/socket", "/tmp/a/socket.publish"),
            ("control.sock", "publish.sock"),
        ])
    func place(control: String, expected: String) { #expect(PublishSocket.path(forControlSocket: control) == expected) }
}
