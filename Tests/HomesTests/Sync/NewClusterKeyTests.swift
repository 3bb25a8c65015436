import ClusterState
import Testing

@testable import Homes

@Suite("Changes that haven't crossed when a home gets a new cluster key")
struct NewClusterKeyTests {
    private var first = SyncedHome(1)
    private var second = SyncedHome(2)

    /// Gives both homes two settings and a user. `second` has written them last.
    private mutating func share(wereReceived: Bool) {
        if wereReceived {
            (first["site", "fallback"], first["site", "listings"]) = ("received", "received")
            first.protect("/private", hash: "received")
            SyncedHome.exchange(&first, &second)
        }
        for number in 0..<20 { second["site", "fallback"] = "old \(number)" }
        second["site", "listings"] = "old"
        second.protect("/private")
        SyncedHome.exchange(&first, &second)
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
        #expect(second.sentEntries == entries)
        SyncedHome.exchange(&first, &second)
        #expect(first.settings == expected && second.settings == expected)
    }

    @Test("an edit of the file that comes with the key crosses", arguments: [false, true])
    mutating func editedWithKey(wereReceived: Bool) {
        share(wereReceived: wereReceived)
        second.replaceClusterKey(editing: [SettingEdit(SettingKey(["site", "fallback"]), to: "new")])
        SyncedHome.exchange(&first, &second)
        #expect(first["site", "fallback"] == "new" && second.settings == first.settings)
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
