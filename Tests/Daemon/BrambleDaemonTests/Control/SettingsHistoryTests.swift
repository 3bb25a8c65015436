import ControlAPI
import Testing

@testable import BrambleDaemon
@testable import ClusterState
@testable import Settings

@Suite("bramble config history, diff and undo")
struct SettingsHistoryTests {
    private let hash = SettingsFixture.hash

    @Test("concurrent changes get unique IDs, and only the value that lost is marked")
    func concurrent() throws {
        var node = try SettingsFixture()
        try node.set("http.port", "81")
        var other = node.split()
        try node.set("http.port", "82")
        try other.set("http.port", "83")
        node.store.shared.merge(other.store.shared)
        let history = try node.history()
        #expect(history.map(\.id) == ["2-abcd", "2-1111", "1"])
        #expect(history.map { $0.differences[0].lost } == [nil, true, nil])
        #expect(node.refusal(.undo(change: "2")).contains("Write 2-abcd or 2-1111"))
        #expect(try node.reply(.diff(change: "2-1111", until: nil)).change?.differences.map(\.after) == ["82"])
        let between = try node.reply(.diff(change: "1", until: "2-abcd")).change
        #expect(between?.differences == [SettingDifference(path: "http.port", before: "81", after: "83")])
    }

    @Test("two changes are compared in either direction, without what came later")
    func between() throws {
        var node = try SettingsFixture()
        for (path, value) in [("http.port", "81"), ("git.branch", "a"), ("http.port", "82"), ("git.branch", "b")] {
            try node.set(path, value)
        }
        #expect(try node.reply(.diff(change: "1", until: "3")).change?.differences.map(\.after) == ["\"a\"", "82"])
        #expect(try node.reply(.diff(change: "3", until: "2")).change?.differences.map(\.after) == ["81"])
        #expect(try node.reply(.diff(change: nil, until: nil)).change?.id == "4")
        #expect(node.refusal(.diff(change: "9", until: nil)).contains("There is no change \"9\""))
    }

    @Test("undo stops at a change that undid itself, and is a new change")
    func stopsAtAutomaticUndo() throws {
        var node = try SettingsFixture("git.branch = \"first\"")
        #expect(node.refusal(.undo(change: nil)).contains("no change by a person"))
        try node.set("http.port", "81")
        try node.set("http.port", "82")
        node.store.shared.undo(node.nonce, because: "n2: port 82 can't be used")
        #expect(try node.history()[0].undoReason == "n2: port 82 can't be used")
        #expect(try node.history().allSatisfy { $0.differences[0].lost == nil })
        #expect(node.refusal(.undo(change: nil)).contains("change 3 was already undone"))
        #expect(node.refusal(.undo(change: nil)).contains("`bramble config undo 2`"))
        let report = try node.run(.undo(change: "2"))
        #expect(report.notes == ["This undoes change 2."])
        #expect(try node.get("http.port") == "80")
        #expect(try node.history().count == 4)
    }

    @Test("show mentions a shared certificate")
    func sharedCertificate() throws {
        var node = try SettingsFixture()
        node.write([SettingEdit(.certificate, to: "\"hunter2\"")], source: .command)
        let toml = node.commands.listing(includingDefaults: false, includingNodeSettings: true).toml
        #expect(toml.contains("`bramble certificate`") && !toml.contains("hunter2"))
    }

    @Test("undo needs the number of a change whose setting has another value now")
    func overwritten() throws {
        var node = try SettingsFixture(SettingsFixture.privatePath)
        var other = node.split()
        try node.run(.protect(path: "/new", user: "ann", hash: hash))
        try other.set("http.port", "81")
        try other.run(.protect(path: "/new", user: "bob", hash: hash))
        // This removal hasn't seen the other side's addition, so it loses although it is the latest change.
        try node.set("git.branch", "a")
        try node.run(.unset(path: "protect./new"))
        node.store.shared.merge(other.store.shared)
        #expect(node.refusal(.undo(change: nil)).contains("`bramble config undo 4`"))
        #expect(node.refusal(.undo(change: "4")) == "")
    }

    @Test("undo says when a path becomes public, stays private or is locked")
    func protections() throws {
        var node = try SettingsFixture()
        try node.run(.protect(path: "/p", user: "ann", hash: hash))
        var alone = node
        let opened = try alone.run(.undo(change: nil))
        #expect(opened.notes.contains("This makes \"/p\" public."))

        try node.run(.protect(path: "/p", user: "bob", hash: hash))
        let kept = try node.run(.undo(change: "1"))
        #expect(kept.differences.map(\.path) == ["protect.\"/p\".users.ann"])
        #expect(kept.notes.contains { $0.contains("stays private") })
        let locked = try node.run(.undo(change: "2"))
        #expect(locked.notes.contains { $0.contains("nobody can see these pages") })
    }

    @Test("a join names the paths that became public, and undoing it takes the node's own values")
    func join() throws {
        var node = try SettingsFixture("http.port = 81")
        let own = try SettingsFixture.parse("http.port = 82\n" + SettingsFixture.privatePath).clusterValues
        let (values, stamp) = (node.store.values, node.stamp(.join))
        node.store.shared.record(
            own.map { SettingsChange.Difference(key: $0.key, before: $0.value, after: values[$0.key]) }, stamp: stamp)
        #expect(try node.history()[0].publicPaths == ["/private"])
        #expect(try !node.reply(.history).line.contains(hash))
        let report = try node.run(.undo(change: "2"))
        #expect(report.notes.contains("This makes \"/private\" private."))
        #expect(node.store.values == own)
        #expect(try node.history()[1].publicPaths == nil)
    }
}
