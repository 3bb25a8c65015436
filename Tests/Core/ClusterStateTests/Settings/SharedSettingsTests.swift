import Testing
import Wire

@testable import ClusterState

@Suite("The settings that all nodes share")
struct SharedSettingsTests {
    @Test(
        "merging is commutative, associative and idempotent, also with undos and a trimmed history", arguments: 1...20)
    func laws(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var states = [SharedSettings](repeating: SharedSettings(), count: 3)
        for step in 0..<60 {
            let index = Int.random(in: 0..<3, using: &random)
            let key = [portKey, nameKey, areaKey][Int.random(in: 0..<3, using: &random)]
            let value = key == areaKey ? "{}" : String(repeating: "\(step)", count: step % 7 == 0 ? 9000 : 1)
            switch Int.random(in: 0..<6, using: &random) {
            case 0: states[index] = states[index].merging(states[(index + 1) % 3])
            case 1: states[index].set(key, to: nil, nonce: random.next())
            case 2:
                let nonce = states[index].history.randomElement(using: &random)?.stamp.nonce ?? 0
                states[index].undo(nonce, because: "reason \(step)")
                states[index].correctUndos()
            default: states[index].set(key, to: value, nonce: random.next())
            }
        }
        let (one, two, three) = (states[0], states[1], states[2])
        #expect(one.merging(two).encoded == two.merging(one).encoded)
        #expect(one.merging(two).merging(three) == one.merging(two.merging(three)))
        #expect(one.merging(one) == one && one.merging(two).merging(two) == one.merging(two))
        #expect(try SharedSettings(decoding: one.encoded) == one)
    }

    @Test("the history keeps the latest changes, and an old copy doesn't bring the others back")
    func historyCount() {
        var state = SharedSettings()
        state.set(nameKey, to: "kept", nonce: 1)
        let old = state
        for step in 2...UInt64(110) { state.set(portKey, to: "\(step)", nonce: step) }
        #expect(state.history.map(\.stamp.number) == Array((11...110).reversed()))
        #expect(state.merging(old) == state && state.values[nameKey] == "kept")
    }

    @Test("large changes shorten the history, but the latest one stays")
    func historySize() {
        var state = SharedSettings()
        for step in 1...UInt64(3) { state.set(portKey, to: String(repeating: "\(step)", count: 70_000), nonce: step) }
        #expect(state.history.map(\.stamp.number) == [3])
    }

    @Test("a protection wins over a removal that hasn't seen it, even over a later one")
    func addWins() {
        var removing = SharedSettings()
        removing.set(areaKey, to: "{}", nonce: 1)
        var (adding, unchanged) = (removing, removing)
        adding.set(areaKey, to: "{}", nonce: 2)
        removing.set(portKey, to: "1", nonce: 3)
        removing.set(areaKey, to: nil, nonce: 4)
        #expect(removing.merging(adding).values[areaKey] == "{}")
        unchanged.merge(removing)
        #expect(unchanged.values[areaKey] == nil)
    }

    @Test("an undo keeps the protection that the change has added, and restores one that it has removed")
    func undoOfProtection() {
        var state = SharedSettings()
        state.set(areaKey, to: "{}", nonce: 1)
        state.undo(1, because: "bad")
        #expect(state.values[areaKey] == "{}")
        state.set(areaKey, to: nil, nonce: 2)
        state.undo(2, because: "bad")
        #expect(state.values[areaKey] == "{}")
    }

    @Test("a change that lost against a concurrent one is in force once that one is undone")
    func undoOfWinner() {
        var good = SharedSettings()
        good.set(portKey, to: "old", nonce: 1)
        var bad = good
        good.set(portKey, to: "good", nonce: 2)
        bad.set(portKey, to: "bad", nonce: 3)
        bad.undo(3, because: "taken")
        var merged = good.merging(bad)
        merged.correctUndos()
        #expect(merged.values[portKey] == "good")
        #expect(bad.merging(merged).values[portKey] == "good")
    }

    @Test("two undone changes of one setting leave the value before both")
    func undoOfTwo() {
        var state = SharedSettings()
        for nonce in 1...UInt64(2) { state.set(portKey, to: "bad \(nonce)", nonce: nonce) }
        for nonce in 1...UInt64(2) { state.undo(nonce, because: "taken") }
        state.correctUndos()
        #expect(state.values.isEmpty)
    }

    /// A file of the first version, with every part. Later versions must go on reading it.
    private static let fileFixture = """
        6272616d626c652d73657474696e677320310a0000000000000009000000000000000900000000d6000000010000000200000007
        70726f74656374000000082f70726976617465000000000000000100000000000000020000000000000000000000000000000001
        016e0000000001000000000000000200000000000000000000000000000000000000000100000000000000010000000000000002
        0000000000000000000000000000000001016e00000001000000020000000770726f74656374000000082f707269766174650001
        000000027b7d01000000026e6f010000000100000001000000046e616d6500000001000000030000000100000004010300000001
        00000001000000046e616d650100000001610000000000000000010000000100000001000000046e616d65010000000162000000
        0100000001000000046e616d6501000000016100000007521a68266786d80f
        """

    private static var sampleStore: SettingsStore {
        var store = SettingsStore.offering([nameKey: "a"], as: .upgrade, hash: 7)
        store.keyFingerprint = 9
        store.establish(nonce: 1)
        store.shared.set(areaKey, to: "{}", nonce: 2)
        store.shared.undo(2, because: "no")
        (store.shared.conflicts, store.valuesBeforeUpgrade) = ([nameKey], [nameKey: "b"])
        (store.shared.requiredProtection, store.shared.acceptedProtection) = ([3], [4])
        return store
    }

    @Test("the stored file keeps its format")
    func fileFormat() throws {
        let digits = Self.fileFixture.compactMap(\.hexDigitValue)
        let bytes = stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] << 4 | digits[$0]) }
        #expect(Self.sampleStore.encoded == bytes)
        #expect(try SettingsStore(decoding: bytes) == Self.sampleStore)
    }

    @Test("a file that is cut off or has a flipped bit is refused")
    func damagedFile() {
        let bytes = Self.sampleStore.encoded
        for index in bytes.indices {
            var flipped = bytes
            flipped[index] ^= 1
            #expect(throws: DecodeError.self) { try SettingsStore(decoding: flipped) }
            #expect(throws: DecodeError.self) { try SettingsStore(decoding: Array(bytes[..<index])) }
        }
    }
}
