import CLinux
import Glibc
import Testing
import Wire

@testable import LinuxPlatform

@Suite("Probing another machine's port")
struct RemotePortProberTests {
    private let loopback = IPAddress.v4(0x7F00_0001)

    /// What a knock comes to; nil if it comes to nothing in ten seconds. `meanwhile` is called at each turn.
    private func knock(
        at port: UInt16, asking: Bool = true, tag: [UInt8] = [], meanwhile: () -> Void = {}
    ) throws -> RemotePortProber.Outcome? {
        let (poller, knocker, token) = (try Poller(), RemotePortProber(), Poller.Token(7))
        let begin = MonotonicClock.now()
        let address = SocketAddress(ip: loopback, port: port)
        if let answer = knocker.startProbe(
            at: address, checkingLiveness: asking, expecting: tag, token: token, with: poller, now: begin)
        {
            return answer
        }
        while begin.duration(to: MonotonicClock.now()) < .seconds(10) {
            meanwhile()
            for _ in try poller.wait(until: MonotonicClock.now().advanced(by: .milliseconds(10))) {
                if let answer = knocker.handleEvent(token, with: poller, at: MonotonicClock.now()) { return answer }
            }
            let late = knocker.expireProbes(at: MonotonicClock.now())
            if let answer = late.first?.outcome { return answer }
        }
        return nil
    }

    @Test("a program that runs answers, and who does not ask only learns that somebody listens")
    func answers() throws {
        let listener = try LifelineListener(port: 0)
        #expect(try knock(at: listener.port) { listener.recordHeartbeat(at: MonotonicClock.now()) } == .responded)
        #expect(try knock(at: listener.port, asking: false) == .accepted)
    }

    @Test("only a different tag reveals another cluster", arguments: [[], [1, 2], [1, 3]] as [[UInt8]])
    func tags(tag: [UInt8]) throws {
        let poller = try Poller()
        let acceptor = try LifelineAcceptor(port: 0, poller: poller)
        acceptor.tag = tag
        func serve() {
            let now = MonotonicClock.now()
            for event in (try? poller.wait(until: now)) ?? [] { acceptor.handle(event, at: now) }
        }
        #expect(try knock(at: acceptor.port, meanwhile: serve) == .responded)
        let outcome = try knock(at: acceptor.port, tag: [1, 2], meanwhile: serve)
        #expect(outcome == (tag == [1, 3] ? .otherCluster : .responded))
    }

    @Test("in place of a program that hangs the kernel accepts, and nobody answers")
    func hangs() throws {
        // Nobody drives it, as if the process had been stopped.
        let reception = try LifelineAcceptor(port: 0, poller: Poller())
        #expect(try knock(at: reception.port) == .accepted)
    }

    @Test("a listener that lives in a program that does no work any more does not answer for it")
    func standsStill() throws {
        let listener = try LifelineListener(port: 0)
        listener.recordHeartbeat(at: MonotonicClock.now().advanced(by: .seconds(-60)))
        #expect(try knock(at: listener.port) == .accepted)
    }

    @Test("who finds no place learns all the same that the program runs")
    func full() throws {
        let listener = try LifelineListener(port: 0)
        let address = SocketAddress(ip: loopback, port: listener.port)
        let poller = try Poller()
        let callers = (0..<LifelineConnectionLimiter.maxPerAddress).map { number in
            LifelineClient(to: address, token: .init(UInt64(number)), avoiding: [], at: MonotonicClock.now())
        }
        for caller in callers { _ = caller.deadlineReached(with: poller, at: MonotonicClock.now()) }
        #expect(eventually { listener.statistics.connectionCounts[loopback] == callers.count })
        #expect(try knock(at: listener.port) { listener.recordHeartbeat(at: MonotonicClock.now()) } == .responded)
        #expect(callers.count == LifelineConnectionLimiter.maxPerAddress)
    }

    @Test("a machine on which nobody listens refuses")
    func refuses() throws {
        let port = try LifelineListener(port: 0).port
        #expect(try knock(at: port) == .refused)
    }
}
