import Testing
import Wire

@testable import ClusterState

@Suite("Pages that stay closed in earlier releases")
struct ClosedPagesTests {
    private static let protected = [areaKey: SettingKey.protectedAreaValue]
    private var network = SettingsNetwork(files: [protected, [:]])

    private var closedOnDisks: [[UInt64]] { network.hosts.map { Self.closed($0.disk.values) } }

    private static func closed(_ values: SettingValues) -> [UInt64] { ClosedPages(values).pathsByRelease.keys.sorted() }

    /// Returns the values after a person has removed the protection.
    private static func removing(listed: Set<UInt64>, live: UInt64, from values: SettingValues = [:]) -> SettingValues {
        values.applying(
            ClosedPages.edits(
                from: protected, to: values, by: .person(nonce: live), inventory: .init(listed: listed, live: [live]),
                writer: "n"))
    }

    @Test("a removal closes all releases but the live one, and a new protection takes over")
    mutating func removal() {
        for index in 0..<2 { network.hosts[index].replica.inventory = .init(listed: [1, 2], live: [3]) }
        network.set(areaKey, to: nil, on: 0)
        #expect(closedOnDisks == [[1, 2], [1, 2]])
        #expect(network.hosts[0].disk.shared.history.first?.differences.map(\.key) == [areaKey])
        network.set(areaKey, to: SettingKey.protectedAreaValue, on: 0)
        #expect(closedOnDisks == [[], []])
    }

    @Test(
        "a protection takes over a closed path with stray blanks", arguments: ["/private ", "/ private", "/private/ "])
    func strayBlanks(path: String) {
        let edits = ClosedPages([:]).edits(closing: [1], at: path, by: "n", listed: [1])
        #expect(Self.closed(SettingValues().applying(edits)) == [1])
        #expect(Self.closed(Self.protected.applying(edits)).isEmpty)
    }

    @Test("a peer closes the releases that the author didn't know")
    mutating func outdatedAuthor() {
        network.hosts[0].replica.inventory = .init(listed: [1], live: [2])
        network.hosts[1].replica.inventory = .init(listed: [1, 2], live: [3])
        network.set(areaKey, to: nil, on: 0)
        network.run(for: .seconds(2))
        #expect(closedOnDisks == [[1, 3], [1, 3]])
    }

    @Test("a card that was off closes its own release after another home's removal", arguments: [false, true])
    mutating func removalInAnotherHome(hasListCrossedFirst: Bool) {
        network.hosts[0].replica.inventory = .init(listed: [1], live: [2])
        network.hosts[1].replica.inventory = .init(listed: [1], live: [2, 3])
        func receive(_ edits: [SettingEdit]) {
            var proposal = SettingsProposal(edits, source: .command)
            (proposal.author, proposal.authorReleases) = ("the other home", [2])
            _ = network.submit(proposal, on: 0)
        }
        // The other home opened the path in release 1, and then published release 2.
        let opened = ClosedPages([:]).edit(opening: areaKey.parts[1], in: 1)
        network.hosts[1].side = hasListCrossedFirst ? 0 : 1
        receive([opened, SettingEdit(opened.key.receipt, to: "\"00\"")])
        network.hosts[1].side = 1
        receive([SettingEdit(areaKey, to: nil)])
        network.hosts[1].side = 0
        network.run(for: .seconds(2))
        #expect(closedOnDisks == [[3], [3]])
    }

    @Test("an author without any release opens none")
    mutating func authorWithoutReleases() {
        network.hosts[1].replica.inventory = .init(live: [1])
        network.set(areaKey, to: nil, on: 0)
        network.run(for: .seconds(2))
        #expect(closedOnDisks == [[1], [1]])
    }

    @Test(
        "an older version's removal opens the live release, but not through another spelling",
        arguments: ["/private", "/Private "])
    func legacyRemoval(path: String) {
        var shared = SharedSettings()
        shared.set(SettingKey(["protect", path]), to: nil, nonce: 1)
        let edits = ClosedPages.edits(
            from: Self.protected, to: [:], by: .peer(shared), inventory: .init(live: [1]), writer: "n")
        #expect(Self.closed(SettingValues().applying(edits)) == (path == "/private" ? [] : [1]))
    }

    @Test("a restore adds the backup's closed releases, and opens none")
    func restore() {
        let (saved, current) = (Self.removing(listed: [1], live: 2), Self.removing(listed: [2], live: 3))
        func restored(into values: SettingValues, listed: Set<UInt64>) -> [UInt64] {
            let edits = ClosedPages(values).edits(restoring: ClosedPages(saved), releases: [1, 2], into: listed)
            return Self.closed(values.applying(edits))
        }
        #expect(restored(into: [:], listed: []) == [1])
        #expect(restored(into: current, listed: [2, 3]) == [1, 2])
    }

    @Test("repeated removals take bounded space")
    func bounded() {
        var values = SettingValues()
        for live in UInt64(1)...200 { values = Self.removing(listed: [live - 1], live: live, from: values) }
        #expect(values.count == 2 && Self.closed(values) == Array(167..<200))
    }
}
