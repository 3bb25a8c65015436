import NodeCore
import Testing
import Wire

@testable import BrambleDaemon

@Suite("Confirmation queue")
struct ConfirmationQueueTests {
    @Test("a reply waits for live nodes until the timeout, and not at all for nodes that are off")
    func waiting() {
        var queue = ConfirmationQueue()
        var replies: [[String]] = []
        let (start, later) = (Instant.zero, Instant.zero.advanced(by: .seconds(1)))
        queue.add(at: start) { replies.append($0) }
        queue.add(at: later) { replies.append($0) }
        let slow = ReplicationProgress(unconfirmed: ["off", "slow"], isPending: true)
        queue.respond(with: slow, at: later)
        #expect(replies.isEmpty && queue.nextDeadline == start.advanced(by: ConfirmationQueue.timeout))
        queue.respond(with: slow, at: start.advanced(by: ConfirmationQueue.timeout))
        #expect(replies == [["off", "slow"]])
        queue.respond(with: ReplicationProgress(unconfirmed: ["off"], isPending: false), at: later)
        #expect(replies == [["off", "slow"], ["off"]] && queue.isEmpty)
    }
}
