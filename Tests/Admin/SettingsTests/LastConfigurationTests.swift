import Glibc
import LinuxPlatform
import Testing

@testable import Settings
@testable import TestSupport

@Suite("The configuration that was good last")
struct LastConfigurationTests {
    private let directory: TemporaryFolder
    private var good: String { "[node]\ndata = \"\(directory.path)\"\n[http]\nport = 8080\n" }

    init() throws { directory = try TemporaryFolder() }

    private func reading(_ text: String) -> Configuration.LoadResult {
        Configuration.parse(text, file: "bramble.toml", hostName: "pi")
    }

    @Test("it is in force while the file is no good, and only then")
    func inForce() throws {
        let broken = good + "prot = 1\n"
        #expect(reading(broken).effectiveFile()?.configuration == nil)
        try NodeFiles(directory: directory.path).save(configuration: good)
        #expect(reading(broken).isRejected)
        #expect(reading(broken).effectiveFile(hostName: "pi")?.configuration == reading(good).configuration)
        let other = good.replacing("8080", with: "9090")
        #expect(reading(other).effectiveFile()?.configuration?.http.port == 9090)
    }

    @Test("a file that isn't even TOML still says where it was kept, unless that is where the mistake is")
    func syntax() throws {
        try NodeFiles(directory: directory.path).save(configuration: good)
        #expect(
            reading(good + "address = 10.0.0.1\n").effectiveFile(hostName: "pi")?.configuration
                == reading(good).configuration
        )
        #expect(
            reading("[http]\nport = \n" + good).effectiveFile(hostName: "pi")?.configuration
                == reading(good).configuration)
        #expect(reading(good.replacing("data = ", with: "data ")).effectiveFile()?.configuration == nil)
    }

    @Test(
        "what was kept does not count if it is damaged or of another place",
        arguments: ["", "[http\n", "[node]\ndata = \"/elsewhere\"\n"])
    func damaged(kept: String) throws {
        try NodeFiles(directory: directory.path).save(configuration: kept)
        #expect(reading(good + "prot = 1\n").effectiveFile()?.configuration == nil)
    }

    @Test("it is kept for nobody but its owner to read, and written only when it has changed")
    func kept() throws {
        let files = NodeFiles(directory: directory.path)
        var first = stat()
        var second = stat()
        try files.save(configuration: good)
        #expect(stat(directory.file("bramble.toml.last"), &first) == 0 && first.st_mode & 0o777 == 0o600)
        try files.save(configuration: good)
        #expect(stat(directory.file("bramble.toml.last"), &second) == 0 && second.st_ino == first.st_ino)
        #expect(files.loadLastConfiguration() == good)
    }
}
