import Testing
import Wire

@testable import ClusterState

@Suite("The order of changes")
struct OrderTests {
    private static let today: UInt64 = 1_800_000_000_000
    private static let key = SettingKey(["port"])

    /// A node's settings and its clock.
    private struct Card {
        var settings = SharedSettings()
        var clock: HybridClock
        var random: SeededGenerator

        init(_ number: UInt64) { (clock, random) = (HybridClock(node(number)), SeededGenerator(seed: number)) }

        @discardableResult
        mutating func set(_ value: String?, at time: UInt64, key: SettingKey = key, isLegacy: Bool = false) -> UInt64 {
            let stamp = ChangeStamp(
                number: settings.nextNumber, nonce: random.next(), source: .command, author: "", time: time / 1000)
            let edits = [SettingEdit(key, to: value)]
            clock.milliseconds = time
            if isLegacy {
                settings.write(edits, stamp: stamp)
            } else {
                settings.write(edits, stamp: stamp, clock: clock)
            }
            return stamp.nonce
        }

        mutating func meet(_ other: Card) {
            let own = settings
            settings.merge(other.settings)
            LostSettings.record(of: [own, other.settings], in: &settings)
        }
    }

    /// Returns a card with three changes, and one that has missed them and has made a later one.
    private static func outdatedCard(isLegacy: Bool = false) -> (busy: Card, outdated: Card) {
        var (busy, outdated) = (Card(1), Card(2))
        busy.set("first", at: today, isLegacy: isLegacy)
        outdated.meet(busy)
        for day: UInt64 in 1...3 { busy.set("busy \(day)", at: today + day * 5000, isLegacy: isLegacy) }
        outdated.set("latest", at: today + 60000)
        return (busy, outdated)
    }

    @Test(
        "the later setting wins under the higher number, and the loser is offered until the next change",
        arguments: [false, true])
    func laterSetting(isLegacy: Bool) throws {
        var (busy, outdated) = Self.outdatedCard(isLegacy: isLegacy)
        let (before, order) = (busy, outdated.settings.order(of: Self.key))
        busy.meet(outdated)
        outdated.meet(before)
        #expect(busy.settings == outdated.settings && busy.settings.values == [Self.key: "latest"])
        #expect(busy.settings.order(of: Self.key) == order)
        #expect(try #require(busy.settings.stamp(of: Self.key)).number > before.settings.highestNumber)
        busy.meet(before)
        #expect(busy.settings == outdated.settings, "a second node with the loser adds nothing")
        #expect(LostSettings.undecided(in: busy.settings).flatMap(\.differences).map(\.before) == ["busy 3"])
        busy.set("next", at: 0)
        #expect(LostSettings.undecided(in: busy.settings).isEmpty)
    }

    @Test("an undo after a conflict goes back to the winner, and an undo of the winner to the loser")
    func undoing() throws {
        var (card, outdated) = Self.outdatedCard()
        card.meet(outdated)
        var copy = card
        let harmful = card.set("harmful", at: Self.today)
        card.settings.undo(harmful, because: "it fails")
        card.settings.correctUndos()
        #expect(card.settings.values[Self.key] == "latest")
        outdated.settings.undo(try #require(outdated.settings.stamp(of: Self.key)).nonce, because: "it fails")
        copy.meet(outdated)
        copy.settings.correctUndos()
        #expect(copy.settings.values[Self.key] == "busy 3")
    }

    @Test("an undo on an outdated card goes back to its later work, and offers the other", arguments: [false, true])
    func undoingOnOutdatedCard(meetsFirst: Bool) {
        var (busy, card) = Self.outdatedCard()
        let harmful = card.set("harmful", at: Self.today + 70000)
        if meetsFirst { card.meet(busy) }
        card.settings.undo(harmful, because: "it fails")
        card.meet(busy)
        card.settings.correctUndos()
        #expect(card.settings.values[Self.key] == "latest")
        #expect(LostSettings.undecided(in: card.settings).flatMap(\.differences).map(\.before) == ["busy 3"])
        busy.meet(card)
        busy.settings.correctUndos()
        #expect(busy.settings == card.settings)
    }

    @Test("a clock in the far future blocks no later change", arguments: [false, true])
    func wrongClock(isLegacy: Bool) {
        var (wrong, right) = (Card(1), Card(2))
        wrong.set("future", at: .max)
        right.meet(wrong)
        right.set("today", at: Self.today, isLegacy: isLegacy)
        wrong.meet(right)
        #expect(wrong.settings.values[Self.key] == "today" && LostSettings.undecided(in: wrong.settings).isEmpty)
    }

    @Test("a key that an outdated card generates doesn't replace the cluster's")
    func generatedKey() {
        var (busy, outdated) = Self.outdatedCard()
        let key = SettingKey(SettingKey.backupPrefix + ["key"])
        busy.set("saved", at: Self.today, key: key)
        outdated.set("new", at: Self.today + 90000, key: key)
        outdated.meet(busy)
        #expect(outdated.settings.values[key] == "saved")
    }

    @Test(
        "merging settings is commutative, associative and idempotent, with any clocks",
        arguments: 0..<30 as Range<UInt64>)
    func settingsLaws(seed: UInt64) {
        var (random, cards) = (SeededGenerator(seed: seed), (1...3).map(Card.init))
        let keys = [Self.key, SettingKey(["name"]), SettingKey(["protect", "/a"])]
        for step in 0..<25 {
            let (index, other) = (Int(random.next() % 3), Int(random.next() % 3))
            if random.next() % 4 == 0 {
                cards[index].meet(cards[other])
            } else {
                cards[index].set(random.next() % 4 == 0 ? nil : "\(step)", at: random.next() % 40, key: keys[other])
            }
        }
        func merged(_ states: SharedSettings...) -> SharedSettings {
            states.reduce(into: SharedSettings()) { $0.merge($1) }
        }
        let (first, second, third) = (cards[0].settings, cards[1].settings, cards[2].settings)
        let (left, right) = (merged(first, second, third), merged(first, merged(second, third)))
        #expect(merged(first, second) == merged(second, first))
        #expect(left.values == right.values && keys.map(left.order) == keys.map(right.order))
        #expect(merged(left, left, first, second, third) == left)
    }

    @Test("the later drain and the later password win over more changes on the other side", arguments: [1, 2])
    func laterRecord(winner: Int) {
        var (network, random) = (ReplicaNetwork(2), SeededGenerator(seed: 1))
        func change(on number: Int, at time: UInt64, isDrained: Bool) {
            network.change(number) { replica in
                replica.clock.milliseconds = Self.today + time
                replica.write(NodeDrain(isDrained: isDrained), to: .drain(of: node(3)))
                _ = replica.setPassword(DashboardPassword(hash: "\(time)", using: &random), for: .admin, source: .owner)
            }
        }
        network.partition()
        for time: UInt64 in 1...3 { change(on: 3 - winner, at: time, isDrained: time != 2) }
        change(on: winner, at: 9, isDrained: false)
        network.heal()
        for records in network.replicas.map(\.records) {
            #expect(records[.drain(of: node(3))]?.isDrained == false)
            #expect(records.password(.admin)?.hash == "9" && records.lostPassword(.admin) != nil)
        }
        change(on: winner, at: 0, isDrained: false)
        #expect(network[1].records.password(.admin)?.hash == "0" && network[1].records.lostPassword(.admin) == nil)
    }

    @Test("tokens that both sides revoke stay revoked when a backup brings them back to the other side")
    func revocations() {
        var (network, random) = (ReplicaNetwork(3), SeededGenerator(seed: 1))
        // The digests belong to the same list.
        let tokens = (1...2).compactMap { UploadToken(name: "\($0)", time: 0, digest: [$0] + Array(1..<32)) }
        network.change(1) { replica in for token in tokens { _ = replica.add(token) } }
        let backup = SavedCredentials(network[1].records)
        network.partition()
        for number in 1...2 { network.change(number) { _ = $0.revokeToken(named: "\(number)") } }
        network.change(3) { replica in for token in tokens { _ = replica.add(token) } }
        network.heal()
        network.change(3) { _ = backup.restore(into: &$0, adminPassword: .kept, using: &random) }
        #expect(network.replicas.allSatisfy { $0.records.tokens.isEmpty })
        #expect(backup.revokedTokens(in: network[2].records) == ["1", "2"])
    }
}
