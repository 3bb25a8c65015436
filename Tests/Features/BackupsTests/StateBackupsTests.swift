import Backups
import Testing
import Wire

@Suite("The last backups with a card's state")
struct StateBackupsTests {
    private let names = (0..<7).map { NightlyName(series: "0a1b2c3d", number: $0, day: 20000 + $0, tag: 0) }
    private let policy = RetentionPolicy(daily: 1, weekly: 0)

    @Test("the last complete copy and the last consistent one outlive any number of backups without them")
    func pins() throws {
        let card = try #require(CardState(name: "pi-oak", apps: ["shop"]))
        let ends: [AppStateEnd?] = [.init(), .init(), .init(hasChanged: true), .init(problem: "cut"), nil, nil, nil]
        var record: StateBackups?
        for (name, end) in zip(names, ends) {
            var writer = ByteWriter(capacity: 256)
            StateBackups(
                of: card, after: name, ends: end.map { ["shop": $0] } ?? [:], previous: record, lastComplete: nil
            )
            .write(to: &writer)
            var reader = ByteReader(writer.bytes)
            record = try StateBackups(from: &reader)
        }
        #expect(record?.last(of: "shop") == names[2])
        #expect(
            policy.expired(among: names, after: names[6], pinned: record?.pinned ?? []).map(\.number) == [0, 3, 4, 5])
    }

    @Test("a second stick keeps its own last backup with that state")
    func secondStick() {
        let expired = policy.expired(among: [names[0], names[2], names[4]], after: names[6], pinned: [names[3]])
        #expect(expired.map(\.number) == [0, 4])
    }
}
