import Testing

@testable import Mirrors

@Suite("What a mirror sends and deletes")
struct MirrorPlanTests {
    private func file(_ key: String, version: UInt64 = 1) -> MirrorFile {
        MirrorFile(key: key, position: 0, size: 1, version: version, isPage: key.hasSuffix(".html"))
    }

    private func mark(_ key: String, prefix: String = "") -> String {
        MirrorMark(prefix: prefix, key: key, version: 1).text
    }

    /// An inventory that has listed and inspected objects, each with its mark.
    private func inventory(_ marks: [(key: String, mark: String?)]) -> MirrorInventory {
        var inventory = MirrorInventory(prefix: "")
        inventory.update(marks.map { (key: $0.key, etag: "e", modified: Int?(5)) }, isThorough: true)
        for (key, mark) in marks { inventory.didInspect(key, etag: "e", mark: mark) }
        return inventory
    }

    @Test("the marks that earlier versions have written stay valid")
    func storedFormat() {
        let stored = MirrorMark("1-d9982ed23c93c414-ff")
        #expect(stored == MirrorMark(prefix: "blog/", key: "index.html", version: 255))
    }

    @Test("a mark counts only on the object for which it was written")
    func ownership() {
        let inventory = inventory([
            ("own", mark("own")), ("copy", mark("own")), ("blog/a", mark("a", prefix: "blog/")), ("plain", nil),
            ("odd", "1-x-y"),
        ])
        #expect(inventory.origin(of: "own") == .own(version: 1))
        #expect(["copy", "blog/a", "plain", "odd"].allSatisfy { inventory.origin(of: $0) == .foreign })
    }

    @Test(
        "a fact ends when a listing shows another entity tag or time",
        arguments: [("e", 5, true), ("f", 5, false), ("e", 6, false)])
    func changedObjects(etag: String, modified: Int, isKept: Bool) {
        var inventory = inventory([("a", mark("a")), ("gone", mark("gone"))])
        inventory.update([(key: "a", etag: etag, modified: Int?(modified))], isThorough: true)
        #expect(inventory.origin(of: "a") == (isKept ? .own(version: 1) : .unknown))
        #expect(inventory.origin(of: "gone") == nil)
    }

    @Test("a write counts until the next thorough check, and one without an answer doesn't")
    func ownWrites() {
        var inventory = inventory([("lost", mark("lost"))])
        let listing = ["a", "lost"].map { (key: $0, etag: "e", modified: Int?(5)) }
        inventory.didWrite("a", etag: "e", version: 2)
        inventory.forgetOrigin(of: "lost")
        inventory.update(listing, isThorough: false)
        #expect(inventory.origin(of: "a") == .own(version: 2) && inventory.origin(of: "lost") == .unknown)
        inventory.update(listing, isThorough: true)
        #expect(inventory.origin(of: "a") == .unknown)
    }

    @Test("assets go before pages, new files before changed ones, and unchanged ones not at all")
    func order() {
        let keys = ["index.html", "old.css", "same.css", "gone.html", "private.html"]
        let inventory = inventory(keys.map { ($0, mark($0)) } + [("theirs", nil)])
        let files = [
            file("index.html", version: 2), file("new.html"), file("old.css", version: 2), file("new.css"),
            file("same.css"),
        ]
        let plan = MirrorPlan(files: files, keys: keys + ["theirs"], inventory: inventory) { $0 == "private.html" }
        #expect(plan.withheld == ["private.html"] && plan.unverified.isEmpty && plan.obsolete == ["gone.html"])
        #expect(
            plan.uploads(given: inventory).map { $0.map(\.key) } == [
                ["new.css"], ["old.css"], ["new.html"], ["index.html"],
            ])
    }

    @Test("without a release, only private objects go")
    func noRelease() {
        let inventory = inventory([("a", mark("a")), ("private", mark("private"))])
        let plan = MirrorPlan(files: nil, keys: ["a", "private"], inventory: inventory) { $0 == "private" }
        #expect(plan.withheld == ["private"] && plan.obsolete.isEmpty)
    }

    @Test("names that differ only in their Unicode form are two objects")
    func unicode() {
        let inventory = inventory([("e\u{301}", mark("e\u{301}"))])
        let plan = MirrorPlan(files: [file("\u{E9}")], keys: ["e\u{301}"], inventory: inventory) { _ in false }
        #expect(plan.obsolete.count == 1 && plan.uploads(given: inventory).count == 1)
    }

    @Test("retries back off, and a check follows soon after a takeover or a failure")
    func schedule() {
        var schedule = MirrorSchedule(interval: .seconds(900))
        let calm = (0..<2).map { _ in schedule.delayAfterSuccess() }
        let retries = (0..<10).map { _ in schedule.delayAfterFailure() }
        let recovered = schedule.delayAfterSuccess()
        #expect(calm == [.seconds(90), .seconds(900)] && recovered == .seconds(90))
        #expect(retries.prefix(2) == [.seconds(2), .seconds(4)] && retries.last == .seconds(300))
    }
}
