import Testing

@testable import Releases

/// A site of these files: `a.html=1` is the first version of a.html, and a name alone is one, too.
func site(_ files: String...) throws -> Manifest { try site(files) }

func site(_ files: [String]) throws -> Manifest {
    try Manifest(
        entries: files.map { file in
            let parts = file.split(separator: "=").map(String.init)
            let content = Array((parts.count > 1 ? parts[1] : "1").utf8)
            return Manifest.Entry(path: parts[0], object: ObjectID(hashing: content), size: UInt64(content.count))
        })
}

@Suite("Half a site is not a site")
struct IncompleteSiteReasonTests {
    private func pages(_ count: Int) -> [String] { (0..<count).map { "\($0).html" } }

    @Test("a site may not lose its first page, whatever its size")
    func firstPage() throws {
        let (with, without) = (try site("index.html", "a.html"), try site("a.html", "b.html", "sub/index.html"))
        #expect(IncompleteSiteReason.detect(in: without, after: with) == .indexPageRemoved)
        #expect(IncompleteSiteReason.detect(in: with, after: without) == nil)
        #expect(IncompleteSiteReason.detect(in: without, after: without) == nil)
        #expect(IncompleteSiteReason.detect(in: without, after: nil) == nil)
        #expect(IncompleteSiteReason.detect(in: try site("index.htm"), after: with) == nil)
    }

    @Test("the first site of all needs a first page")
    func first() throws {
        #expect(IncompleteSiteReason.detect(inFirst: try site("passwords.txt", "sub/index.html")) == .indexPageMissing)
        #expect(IncompleteSiteReason.detect(inFirst: try site("index.html")) == nil)
    }

    @Test(
        "a large site may not lose more than half of its files, and a small one may shrink",
        arguments: [
            (19, 1, false), (20, 10, false), (20, 9, true), (21, 11, false), (21, 10, true), (1000, 499, true),
            (1000, 2000, false),
        ])
    func files(before: Int, now: Int, isRefused: Bool) throws {
        let objection = IncompleteSiteReason.detect(in: try site(pages(now)), after: try site(pages(before)))
        #expect(objection == (isRefused ? .fewerFiles(now: now, before: before) : nil))
    }

    @Test(
        "the text says what was found, and how to publish it anyway",
        arguments: [
            IncompleteSiteReason.indexPageRemoved, .indexPageMissing, .fewerFiles(now: 1, before: 120),
        ])
    func text(objection: IncompleteSiteReason) {
        #expect(objection.description.contains("--force") && objection.description.contains("wasn't published"))
    }
}

@Suite("Nobody undoes a newer release by accident")
struct RevertedFilesTests {
    private func undone(_ base: [String], _ folder: [String], _ current: [String]) throws -> [String] {
        let undo = RevertedFiles(publishing: try site(folder), since: try site(base), over: try site(current))
        #expect(undo.count == undo.paths.count && undo.isEmpty == undo.paths.isEmpty)
        return undo.paths
    }

    @Test("a file that only others changed would fall back; one that was changed here, too, is intended")
    func changed() throws {
        #expect(try undone(["a", "b", "c"], ["a", "b=2", "c"], ["a=3", "b=3", "c"]) == ["a"])
        #expect(try undone(["a", "b"], ["a=3", "b"], ["a=3", "b=3"]) == ["b"])
    }

    @Test("a folder that follows the current release is free to change it")
    func following() throws {
        #expect(try undone(["a"], ["a=2"], ["a"]) == [])
        #expect(try undone(["a"], ["a=3", "new"], ["a=3"]) == [])
        #expect(try undone(["a", "b"], ["a=3"], ["a=3", "b"]) == [])
    }

    @Test("a full copy may leave out what others added, and bring along what they removed")
    func fullCopy() throws {
        #expect(try undone(["a", "old"], ["a=3", "old"], ["a=3", "new"]) == [])
        #expect(try undone(["a", "old"], ["a=4", "old", "mine"], ["a=3", "new"]) == ["new", "old"])
    }

    @Test("a folder that nobody touched would undo all that others did")
    func untouched() throws {
        #expect(
            try undone(["a", "b", "old"], ["a", "b", "old"], ["a=3", "b", "dir/new"]) == ["a", "dir/new", "old"])
        #expect(try undone(["a"], ["a", "mine"], ["a", "new"]) == ["new"])
    }

    @Test("the list is bounded and its length is not; odd names are spelt as they are")
    func bounded() throws {
        let names = (0..<500).map { "page-\($0)\n" }
        let undo = RevertedFiles(
            publishing: try site(names), since: try site(names), over: try site(names.map { $0 + "=2" }))
        #expect(undo.count == 500 && undo.paths.count == RevertedFiles.maxPaths)
        #expect(undo.paths.first == "page-0\n")
    }

    @Test("paths come side by side in the order of their bytes, whatever is escaped in them")
    func merge() throws {
        let (left, right) = (["a", "a\u{7f}b", "a\\", "z", "é"], ["a\u{1}", "a\\", "b", "\u{202e}"])
        var seen: [String] = []
        PathMerge.walk([try site(left).entries, try site(right).entries]) { path, objects in
            let name = EscapedPath.decodedPath(of: path)
            #expect((objects[0] != nil) == left.contains(name) && (objects[1] != nil) == right.contains(name))
            seen.append(name)
        }
        #expect(seen == Set(left + right).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) })
    }
}
