import ControlAPI
import FeatureKit
import Synchronization
import Testing

@testable import BrambleDaemon

@Suite("Requests between nodes")
struct NodeRPCTests {
    @Test(
        "a peer's request is only executed if it is on the allow list",
        arguments: [
            (#"{"command":"status"}"#, true), (#"{"command":"rotate_key"}"#, false),
            (#"{"command":"newer"}"#, false),
        ])
    func allowList(line: String, isAllowed: Bool) async {
        let daemonState = DaemonState()
        daemonState.control.setHandler { $0.respond(.success()) }
        let reply = await daemonState.nodeRPC.respond(to: Array(line.utf8))
        #expect(reply == (isAllowed ? Array(#"{"ok":true}"#.utf8) : nil))
    }

    @Test("fifty nodes are asked a few at a time, and the replies keep their order")
    func concurrency() async {
        let counter = Counter()
        let values = await Array(0..<50).concurrentMap(limit: PeerLimits.maxConcurrentRequests) { number in
            counter.counts.withLock { $0 = ($0.running + 1, max($0.peak, $0.running + 1)) }
            try? await Task.sleep(for: .milliseconds(50 - number))
            counter.counts.withLock { $0.running -= 1 }
            return number
        }
        #expect(values == Array(0..<50))
        let peak = counter.counts.withLock { $0.peak }
        #expect(peak <= PeerLimits.maxConcurrentRequests)
    }

    private final class Counter: Sendable {
        let counts = Mutex((running: 0, peak: 0))
    }
}
