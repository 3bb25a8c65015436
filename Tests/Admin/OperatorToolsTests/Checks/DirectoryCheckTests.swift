import ControlAPI
import Glibc
import LinuxPlatform
import Testing

@testable import OperatorTools
@testable import TestSupport

struct DirectoryCheckTests {
    let directory = try? TemporaryFolder()

    @Test("a site with an index.html is good")
    func goodSite() throws {
        let directory = try #require(directory)
        try TestFiles.write("<p>", to: directory.file("index.html"))
        #expect(DirectoryChecks.checkSite(directory.path) == .good("site", directory.path))
    }

    @Test("a site that is missing, a file, or empty is a problem, and says what still works and what to do")
    func badSites() throws {
        let directory = try #require(directory)
        try TestFiles.write("", to: directory.file("plain"))
        mkdir(directory.file("empty"), 0o755)
        let cases = [("none", "No such file"), ("plain", "Not a directory"), ("empty", "is empty")]
        for (name, words) in cases {
            let finding = DirectoryChecks.checkSite(directory.file(name))
            #expect(finding.severity == .problem && finding.message.contains(words), "\(name)")
            #expect(finding.unaffected != nil && finding.advice?.contains("Put the site's files there") == true)
        }
    }

    @Test("a site without a first page is a warning")
    func noIndex() throws {
        let directory = try #require(directory)
        try TestFiles.write("", to: directory.file("other.html"))
        let finding = DirectoryChecks.checkSite(directory.path)
        #expect(finding.severity == .warning && finding.message.contains("no index.html"))
    }

    /// The site as a user sees it who owns nothing of it. Where this test can't be that user, everything is readable.
    private func finding(_ path: String) throws -> Finding {
        let nobody = try #require(FileCredentials.User("nobody"))
        return FileCredentials.withCredentials(of: nobody) { DirectoryChecks.checkSite(path) }
    }

    @Test(
        "a site that may not be read is a problem, and so is one whose first page may not",
        .enabled(if: FileCredentials.canImpersonate), arguments: ["", "/index.html"])
    func unreadableSite(closed: String) throws {
        let directory = try #require(directory)
        chmod(directory.path, 0o755)
        for name in ["index.html", "other.html"] { try TestFiles.write("<p>", to: directory.file(name)) }
        chmod(directory.path + closed, 0)
        let finding = try finding(directory.path)
        #expect(finding.severity == .problem)
        #expect(finding.message.contains("Permission denied"))
        #expect(finding.advice?.contains("chmod -R a+rX \(directory.path)") == true)
    }

    @Test(
        "a page that may not be read is a problem, and the others are served",
        .enabled(if: FileCredentials.canImpersonate))
    func unreadablePage() throws {
        let directory = try #require(directory)
        chmod(directory.path, 0o755)
        for name in ["index.html", "other.html"] { try TestFiles.write("<p>", to: directory.file(name)) }
        chmod(directory.file("other.html"), 0)
        let finding = try finding(directory.path)
        #expect(finding.severity == .problem && finding.unaffected == "every other page")
        #expect(finding.message.contains("other.html (can't be read: Permission denied)"))
    }

    @Test("what is never served is told, and is no reason to worry")
    func leftOut() throws {
        let directory = try #require(directory)
        try TestFiles.write("<p>", to: directory.file("index.html"))
        for name in [".git", ".DS_Store", ".env"] { try TestFiles.write("", to: directory.file(name)) }
        #expect(
            DirectoryChecks.checkSite(directory.path)
                == .good("site", "\(directory.path); not part of it: .env (hidden); 2 hidden files such as .git"))
    }

    @Test("a first page that is a link out of the site is named")
    func linkedAway() throws {
        let directory = try #require(directory)
        symlink("/etc/hostname", directory.file("index.html"))
        let link = "index.html (a link that leads out of the site)"
        #expect(DirectoryChecks.checkSite(directory.path).message == "nothing in \(directory.path) is served: \(link)")
        try TestFiles.write("<p>", to: directory.file("other.html"))
        #expect(DirectoryChecks.checkSite(directory.path).message.hasSuffix("; not part of the site: \(link)"))
    }

    @Test("reading is really tried")
    func triesReading() throws {
        let directory = try #require(directory)
        try TestFiles.write("", to: directory.file("a"))
        #expect(DirectoryChecks.tryOpen(directory.file("a")) == 0)
        #expect(DirectoryChecks.tryOpen(directory.path) == 0)
        #expect(DirectoryChecks.tryOpen(directory.file("b")) == ENOENT)
    }

    @Test("a data directory that is yet to be made is judged by the one above it")
    func dataToBeMade() throws {
        let path = try #require(directory).file("a/b/c")
        let finding = DirectoryChecks.checkData(path) { _ in 1_000_000_000 }
        #expect(finding == .good("data", "\(path), 1.0 GB free (created at the first start)"))
        #expect(access(path, F_OK) != 0)
    }

    @Test("a data path that leads through a file is a problem")
    func dataThroughFile() throws {
        let path = try #require(directory).file("plain")
        try TestFiles.write("", to: path)
        #expect(DirectoryChecks.checkData(path).severity == .problem)
    }

    @Test(
        "little room is a warning, next to none a problem",
        arguments: [
            (9_999_999, .problem), (10_000_000, .warning), (199_999_999, .warning), (200_000_000, .good),
        ] as [(UInt64, Finding.Severity)])
    func room(free: UInt64, severity: Finding.Severity) throws {
        let path = try #require(directory).path
        #expect(DirectoryChecks.checkData(path) { _ in free }.severity == severity)
    }

    @Test("the system says how much is free")
    func freeBytes() {
        #expect(Directory.freeBytes(in: "/tmp") != nil)
        #expect(Directory.freeBytes(in: "/nowhere/at/all") == nil)
    }
}
