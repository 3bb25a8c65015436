import ControlAPI
import LinuxPlatform
import Testing
import Wire

@testable import Telemetry

@Suite("The event log and its file")
struct EventStoreTests {
    private static let date: Int64 = 1_797_000_000_000

    private static func fixture(from here: String = #filePath) throws -> [UInt8] {
        try WholeFile.read(here.parentDirectory + "/Fixtures/events-1", limit: .max)
    }

    @Test("a file of the first format is read, without what only a newer version knows")
    func firstFormat() throws {
        let store = EventStore(file: try Self.fixture(), at: second(0))
        let events = store.events(at: second(0), date: nil)
        #expect(events.map(\.kind) == [.settings, .nodeGone, .start])
        #expect(events.map(\.time) == [nil, 1_797_000_060, 1_797_000_000])
        #expect(events.map(\.ageMilliseconds) == [9000, 50_000, 110_000])
        #expect(events.map(\.node) == [nil, "elm", "oak"])
        #expect(events[1].id == "0000000000000002" && events[1].level == .warning)
        #expect(events[1].text == "elm no longer answers.")
    }

    @Test("a torn write loses only its tail, and the next write repairs the file")
    func torn() throws {
        let whole = try Self.fixture()
        var counts: [Int] = []
        for length in 0...whole.count {
            var file = Array(whole.prefix(length))
            var store = EventStore(file: file, at: second(0))
            counts.append(store.log.entries.count)
            _ = store.add(event(77), at: second(1), date: nil)
            file.apply(store.flush(at: second(2), date: nil))
            let reread = EventFile(decoding: file)
            #expect(reread.isIntact && reread.log.entries.count == counts[length] + 1)
        }
        #expect(counts == counts.sorted() && Set(counts) == [0, 1, 2, 3])
    }

    @Test("an event from before the clock was set gets its date, also in the file")
    func lateClock() {
        var (file, store) = ([UInt8](), EventStore(file: [], at: second(5)))
        _ = store.add(event(1), at: second(6), date: nil)
        file.apply(store.flush(at: second(8), date: nil))
        #expect(store.isWaitingForClock)
        store.setClock(to: Self.date + 30_000, at: second(36))
        #expect(!store.isWaitingForClock)
        store.takeWrite(at: second(40)).map { file.apply($0) }
        let later = EventStore(file: file, at: second(0)).events(at: second(1), date: Self.date + 3_600_000)
        #expect(later.map(\.time) == [Self.date / 1000])
        #expect(later.map(\.ageMilliseconds) == [3_600_000] && later.map(\.isApproximate) == [false])
    }

    @Test("without a date, an age is a lower bound after a restart, and the order holds")
    func noClock() {
        var (file, store) = ([UInt8](), EventStore(file: [], at: second(0)))
        _ = store.add(event(1), at: second(10), date: nil)
        #expect(store.events(at: second(15), date: nil).map(\.isApproximate) == [false])
        file.apply(store.flush(at: second(100), date: nil))
        store = EventStore(file: file, at: second(0))
        _ = store.add(event(2), at: second(10), date: Self.date)
        file.apply(store.flush(at: second(10), date: Self.date))
        let events = EventStore(file: file, at: second(0)).events(at: second(0), date: Self.date + 500_000)
        #expect(events.map(\.ageMilliseconds) == [500_000, 600_000])
        #expect(events.map(\.isApproximate) == [false, true])
    }

    @Test("an event is logged once, also after a restart")
    func duplicates() {
        var store = EventStore(file: [], at: second(0))
        #expect(store.add(event(1), at: second(1), date: nil) != nil)
        #expect(store.add(event(1), at: second(2), date: nil) == nil)
        store = EventStore(file: store.flush(at: second(3), date: nil).bytes, at: second(0))
        #expect(store.add(event(1), at: second(1), date: nil) == nil)
    }

    @Test("nothing is written while idle, and a flood is written once a minute")
    func writes() {
        var store = EventStore(file: [], at: second(0))
        #expect((0..<100).allSatisfy { store.takeWrite(at: second($0)) == nil })
        let count = (100..<700).count { time in
            _ = store.add(event(UInt64(time)), at: second(time), date: nil)
            return store.takeWrite(at: second(time)) != nil
        }
        #expect((15...20).contains(count))
        #expect((700..<2000).count { store.takeWrite(at: second($0)) != nil } == 1)
    }

    @Test("the file and the log are bounded, and a flood of one kind displaces no other")
    func bounded() {
        var (file, store) = ([UInt8](), EventStore(file: [], at: second(0)))
        _ = store.add(event(0, .release), at: second(0), date: nil)
        let long = String(repeating: "é", count: 300)
        for index in 1...1600 {
            let flood = LoggedEvent(id: UInt64(index), .signIn, node: long, text: long)
            _ = store.add(flood, at: second(index), date: Self.date)
            if index % 100 == 0 { file.apply(store.flush(at: second(index), date: nil)) }
            #expect(file.count <= EventFile.maxSize)
        }
        let ids = EventFile(decoding: file).log.entries.map(\.event.id)
        #expect(ids == [0] + Array(602...1600))
    }

    @Test("after a failed write, the next one replaces the file")
    func failure() {
        var store = EventStore(file: [], at: second(0))
        _ = store.flush(at: second(1), date: nil)
        _ = store.add(event(1), at: second(2), date: nil)
        #expect(store.flush(at: second(3), date: nil).replacesFile == false)
        store.writeFailed()
        let write = store.flush(at: second(4), date: nil)
        #expect(write.replacesFile && EventFile(decoding: write.bytes).log.entries.count == 1)
    }

    @Test("control characters in an event are escaped")
    func escaping() {
        #expect(LoggedEvent(id: 1, .app, node: nil, text: "a\u{1B}[2J\n").text == "a\\u{1b}[2J\\n")
    }
}
