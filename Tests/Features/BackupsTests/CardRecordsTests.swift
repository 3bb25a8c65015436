import ClusterState
import Testing
import Wire

@testable import Backups

@Suite("Which apps' state is missing")
struct CardRecordsTests {
    private let node = NodeID(high: 0, low: 1)
    private let other = NodeID(high: 0, low: 2)
    private let loss = NodeID(high: 0, low: 3)
    private let backup = NightlyName(series: "0a1b2c3d", number: 1, day: 20000, tag: 0)
    private var records = CardRecords(SharedRecords())

    init() throws {
        let card = try #require(CardState(name: "oak", folders: ["shop": "a"]))
        records.cards[node] = card
        records.backups[node] = StateBackups(
            of: card, after: backup, ends: ["shop": .init()], previous: nil, lastComplete: nil)
    }

    private mutating func scan(
        _ used: [String: String], empty: [String: String] = [:], on id: NodeID? = nil, name: String = "oak"
    ) {
        records.observe((used, empty), of: ["shop"], on: id ?? node, name: name, present: [], lossID: loss)
    }

    @Test("a folder that is gone or new is a loss with its backup, until it is back", arguments: [[:], ["shop": "b"]])
    mutating func vanished(used: [String: String]) {
        scan(used)
        #expect(records.cards[loss]?.origin == node)
        #expect(records.backups[loss]?.last(of: "shop") == backup)
        scan(["shop": "a"])
        #expect(records.cards[loss] == nil)
    }

    @Test("an app may empty its own folder")
    mutating func emptied() {
        scan([:], empty: ["shop": "a"])
        #expect(records.cards.isEmpty)
    }

    @Test("an unknown ID is neither a loss nor a match")
    mutating func unknown() {
        scan(["shop": ""])
        scan(["shop": ""], on: other)
        #expect(Set(records.cards.keys) == [node, other])
    }

    @Test("a requested change is no loss")
    mutating func requested() {
        records.expectChange(of: "shop", on: node)
        scan([:])
        #expect(records.cards.isEmpty)
    }

    @Test("the same card with a new node ID takes over its records; a new card and a clone don't")
    mutating func newIdentity() {
        let before = records
        for (folder, name, isSame) in [("a", "oak", true), ("b", "oak", false), ("a", "elm", false)] {
            records = before
            scan(["shop": folder], on: other, name: name)
            #expect((records.cards[node] == nil) == isSame)
            #expect((records.backups[other] != nil) == isSame)
        }
    }

    @Test("a blank cluster gets the pins of the state that its backup lacks")
    func restore() {
        var blank = CardRecords(SharedRecords())
        blank.restore(records, except: [RestoredState(source: node, name: "oak", apps: ["shop"], bytes: 1)])
        #expect(blank.cards.isEmpty)
        blank.restore(records, except: [RestoredState(source: other, name: "oak", apps: ["shop"], bytes: 1)])
        #expect(blank == records)
    }

    @Test("a record opens with and without the fields that earlier versions lack")
    func coding() throws {
        let card = try #require(CardState(name: "oak", folders: ["shop": "a"], origin: node))
        var writer = ByteWriter(capacity: 64)
        card.write(to: &writer)
        var (new, old) = (ByteReader(writer.bytes), ByteReader(Array("\u{3}oak\u{1}\u{4}shop".utf8)))
        #expect(try CardState(from: &new) == card)
        #expect(try CardState(from: &old) == CardState(name: "oak", apps: ["shop"]))
    }
}
