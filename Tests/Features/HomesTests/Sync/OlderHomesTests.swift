import HomeRecords
import Homes
import Testing

@Suite("Homes that can't keep pages closed")
struct OlderHomesTests {
    @Test("a home whose state lacks the flag is listed until it sends it or is removed")
    func lifecycle() throws {
        var state = SyncState(entries: nil)
        state.keepsPagesClosed = true
        let new = try #require(try SyncState.decode(state.encoded))
        let old = try #require(try SyncState.decode(Array(state.encoded.dropLast())))
        let (first, second) = (HomeID(1), HomeID(2))
        let record = OlderHomes(among: [first, second], states: [first: new, second: old], previous: nil)
        #expect(record?.homes == [second])
        #expect(OlderHomes(among: [first, second], states: [:], previous: record) == record)
        #expect(OlderHomes(among: [first, second], states: [second: new], previous: record) == nil)
        #expect(OlderHomes(among: [first], states: [:], previous: record) == nil)
    }
}
