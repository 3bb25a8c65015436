import ClusterState
import Testing

@testable import HomeRecords
@testable import Homes

@Suite("A home that gets a new cluster key")
struct NewClusterKeyTests {
    private var first = SyncedHome(1)
    private var second = SyncedHome(2)

    private mutating func exchange() { SyncedHome.exchange(&first, &second) }

    /// Gives both homes two settings and a user. `second` has written them last.
    private mutating func share(wereReceived: Bool) {
        if wereReceived {
            (first["site", "fallback"], first["site", "listings"]) = ("received", "received")
            first.protect("/private", hash: "received")
            exchange()
        }
        for number in 0..<20 { second["site", "fallback"] = "old \(number)" }
        second["site", "listings"] = "old"
        second.protect("/private")
        exchange()
    }

    @Test("changes and removals cross afterwards", arguments: [false, true], [1, 2])
    mutating func uncrossed(wereReceived: Bool, keyCount: Int) {
        share(wereReceived: wereReceived)
        second["site", "fallback"] = "new"
        second["site", "listings"] = nil
        second["protect", "/private", "users", "ann"] = nil
        let (expected, entries) = (second.settings, second.sentEntries)
        for _ in 0..<keyCount { second.replaceClusterKey() }
        second.restart()
        #expect(second.sentEntries?.mapValues(\.stamp) == entries?.mapValues(\.stamp))
        exchange()
        #expect(first.settings == expected && second.settings == expected)
    }

    @Test("an edit of the file that comes with the key crosses", arguments: [false, true])
    mutating func editedWithKey(wereReceived: Bool) {
        share(wereReceived: wereReceived)
        second.replaceClusterKey(editing: [SettingEdit(SettingKey(["site", "fallback"]), to: "new")])
        exchange()
        #expect(first["site", "fallback"] == "new" && second.settings == first.settings)
    }

    @Test("a home that was given a new cluster key loses none of its later changes")
    mutating func newClusterKey() {
        for number in 0..<20 {
            first["site", "fallback"] = "old \(number)"
            exchange()
        }
        second.replaceClusterKey()
        for number in 0..<10 {
            second["site", "fallback"] = "new \(number)"
            exchange()
            #expect(first["site", "fallback"] == "new \(number)" && second.settings == first.settings)
        }
    }

    @Test("after each new cluster key, a change made while apart wins, and an old value doesn't", arguments: [0, 1])
    mutating func changeAfterNewKey(receivedCount: Int) {
        for _ in 0..<receivedCount { first["site", "fallback"] = "received" }
        exchange()
        for number in 0..<20 { second["site", "fallback"] = "old \(number)" }
        second["site", "listings"] = "old"
        exchange()
        for value in ["new", "newer"] {
            second.replaceClusterKey()
            second["site", "fallback"] = value
            first["site", "listings"] = value
            exchange()
            #expect(first["site", "fallback"] == value && second["site", "listings"] == value)
            #expect(second.settings == first.settings)
        }
    }

    @Test("the revisions that were carried over in the first format are still read")
    mutating func storedFixture() {
        second["files", "homes", "offset"] = "\"30\""
        second["files", "homes", "revision", "site", "listings"] = "\"44\""
        second["site", "fallback"] = "new"
        let revisions = SettingRevisions(second.store)
        #expect(
            revisions[SettingKey(["site", "listings"])] == 44 && revisions[SettingKey(["site", "fallback"])] == 66)
    }
}
