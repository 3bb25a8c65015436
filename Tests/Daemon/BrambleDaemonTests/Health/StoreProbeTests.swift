import Glibc
import LinuxPlatform
import NodeCore
import Releases
import Synchronization
import Testing
import Wire

@testable import BrambleDaemon

struct StoreProbeTests {
    /// A card that answers when it is told to, and what it answers.
    private final class Card: Sendable {
        let answer = Mutex<StoreError?>(nil)
        let released: EventFD

        init() throws { released = try EventFD() }

        func read() -> StoreError? {
            wait(for: released)
            released.clear()
            return answer.withLock { $0 }
        }

        private func wait(for event: EventFD) { StoreProbeTests.wait(for: event, until: nil) }
    }

    private static func wait(for event: EventFD, until end: Instant?) {
        guard let poller = try? Poller(), (try? poller.add(event.descriptor, token: .init(0))) != nil else { return }
        _ = try? poller.wait(until: end)
    }

    private func waitForAnswer(_ probe: StoreProbe) {
        Self.wait(for: probe.readFinished, until: MonotonicClock.now().advanced(by: .seconds(30)))
        probe.readFinished.clear()
    }

    @Test("a read that hangs is a reason not to serve while it hangs, and whoever asks never waits")
    func hangs() throws {
        let card = try Card()
        let probe = try StoreProbe { card.read() }
        defer { probe.stop() }
        #expect(probe.startRead())
        #expect(probe.unhealthyReason(at: MonotonicClock.now()) == nil)
        let later = MonotonicClock.now().advanced(by: StoreProbe.timeout + .seconds(1))
        guard case .storeSlow(let text)? = probe.unhealthyReason(at: later) else {
            Issue.record("no reason")
            return
        }
        #expect(text.contains("the card hasn't answered for more than 3 s"))
        #expect(!probe.startRead())
        card.released.signal()
        waitForAnswer(probe)
        #expect(probe.unhealthyReason(at: later) == nil)
    }

    @Test("a read that fails is a reason until one succeeds; a lack of descriptors isn't blamed on the disk")
    func fails() throws {
        let card = try Card()
        let probe = try StoreProbe { card.read() }
        defer { probe.stop() }
        let (failing, exhausted) = (
            StoreError.diskFailing(path: "a"), StoreError.system(operation: "open", path: "a", code: EMFILE)
        )
        for problem in [failing, exhausted, nil] {
            card.answer.withLock { $0 = problem }
            #expect(probe.startRead())
            card.released.signal()
            waitForAnswer(probe)
            #expect(probe.unhealthyReason(at: MonotonicClock.now()) == problem.map { .storeUnreadable("\($0)") })
            #expect(probe.isDiskAtFault(at: MonotonicClock.now()) == (problem == failing))
        }
    }
}
