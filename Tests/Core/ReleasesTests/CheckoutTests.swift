import Glibc
import LinuxPlatform
import Testing

@testable import Releases

@Suite("A folder is brought up to date, and nothing that somebody has changed in it is lost")
struct CheckoutTests {
    private let directory: TemporaryFolder

    init() { directory = TemporaryFolder.make() }

    private static let none = FolderCheckout.Placeholder(indexPageHashes: [], files: [])

    private func write(_ content: String, to name: String) throws {
        let path = "\(directory.path)/\(name)"
        let file = try #require(fopen(path, "w"))
        fputs(content, file)
        fclose(file)
    }

    private func read(_ name: String) -> String? {
        guard let file = fopen("\(directory.path)/\(name)", "r") else { return nil }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 100)
        let count = fread(&bytes, 1, bytes.count, file)
        return String(decoding: bytes.prefix(count), as: UTF8.self)
    }

    private func object(_ content: String?) -> ObjectID? { content.map { ObjectID(hashing: Array($0.utf8)) } }

    /// Brings `folder` up to date with a release of these files.
    private func checkOut(
        _ files: [(path: String, base: String?, new: String?)], isForced: Bool = false,
        placeholder: FolderCheckout.Placeholder = none
    ) throws -> FolderCheckout.Outcome {
        var checkout = try FolderCheckout(directory.path + "/folder", isForced: isForced, placeholder: placeholder)
        for file in files {
            try write(file.new ?? "", to: "content")
            let content = open(directory.path + "/content", O_RDONLY)
            defer { close(content) }
            try checkout.updateFile(file.path, base: object(file.base), new: object(file.new), file: content)
        }
        return try checkout.finish()
    }

    @Test(
        "a file changes only if nobody has changed it here",
        arguments: [
            ("a", "a", "b", false, "b"), ("a", "x", "a", false, "x"), ("a", "x", "b", false, "x"),
            ("a", "x", "b", true, "b"), ("a", "x", "a", true, "a"), ("a", nil, "a", false, "a"),
            ("a", "a", nil, false, nil), ("a", "x", nil, false, "x"), ("a", "x", nil, true, nil),
            (nil, "x", "b", false, "x"), (nil, nil, "b", false, "b"),
        ] as [(String?, String?, String?, Bool, String?)])
    func step(base: String?, here: String?, new: String?, isForced: Bool, after: String?) throws {
        mkdir(directory.path + "/folder", 0o755)
        if let here { try write(here, to: "folder/page") }
        let outcome = try checkOut([("page", base, new)], isForced: isForced)
        #expect(read("folder/page") == after)
        #expect(outcome.written == (after != here && after != nil ? 1 : 0))
        #expect(outcome.removed == (after == nil && here != nil ? 1 : 0))
        #expect(outcome.keptFiles == (after == here && here != new && base != new ? ["page"] : []))
    }

    @Test("folders come and go with their files, and what was never in the site stays")
    func folders() throws {
        _ = try checkOut([("a/b/c.html", nil, "1"), ("d/e.html", nil, "2")])
        #expect(read("folder/a/b/c.html") == "1")
        try write("mine", to: "folder/d/notes.txt")
        _ = try checkOut([("a/b/c.html", "1", nil), ("d/e.html", "2", nil)])
        #expect(access(directory.path + "/folder/a", F_OK) != 0)
        #expect(read("folder/d/notes.txt") == "mine" && read("folder/d/e.html") == nil)
    }

    @Test("nothing is written through a link, nor out of the folder")
    func links() throws {
        mkdir(directory.path + "/folder", 0o755)
        mkdir(directory.path + "/elsewhere", 0o755)
        #expect(symlink("../elsewhere", directory.path + "/folder/link") == 0)
        let outcome = try checkOut([("link/page", nil, "1")], isForced: true)
        #expect(read("elsewhere/page") == nil && outcome.keptFiles == ["link/page"])
        for path in ["../page", "/page", "a/../../page", ""] {
            #expect(throws: CheckoutError.self) { try checkOut([(path, nil, "1")]) }
        }
        #expect(read("page") == nil)
    }

    @Test("a damaged file does not get into the folder")
    func damaged() throws {
        try write("damaged", to: "content")
        let content = open(directory.path + "/content", O_RDONLY)
        defer { close(content) }
        #expect(throws: CheckoutError.self) {
            var checkout = try FolderCheckout(directory.path + "/folder", isForced: false, placeholder: Self.none)
            try checkout.updateFile("page", base: nil, new: object("whole"), file: content)
        }
        #expect(read("folder/page") == nil && read("folder/.bramble-checkout") == nil)
    }

    @Test("what came with the package makes room")
    func placeholder() throws {
        mkdir(directory.path + "/folder", 0o755)
        for name in ["index.html", "live.js", "mine.html"] { try write("welcome", to: "folder/" + name) }
        let first = try #require(object("welcome"))
        let placeholder = FolderCheckout.Placeholder(indexPageHashes: [first], files: ["index.html", "live.js"])
        let outcome = try checkOut([("index.html", nil, "1")], placeholder: placeholder)
        #expect(
            read("folder/index.html") == "1" && read("folder/live.js") == nil && read("folder/mine.html") == "welcome")
        #expect(outcome == FolderCheckout.Outcome(written: 1, removed: 1))
    }

    @Test("a file that can't be deleted is an error")
    func undeletable() throws {
        let folder = directory.path + "/folder"
        mkdir(folder, 0o755)
        try write("a", to: "folder/page")
        chmod(directory.path, 0o755)
        chmod(folder + "/page", 0o644)
        chmod(folder, 0o555)
        defer { chmod(folder, 0o755) }
        #expect(throws: CheckoutError("page", EACCES)) {
            try System.unprivileged {
                var checkout = try FolderCheckout(folder, isForced: false, placeholder: Self.none)
                try checkout.updateFile("page", base: object("a"), new: nil, file: nil)
            }
        }
        #expect(read("folder/page") == "a")
    }
}
