import ClusterState
import ControlAPI
import NodeCore
import Testing
import Wire

@testable import BrambleDaemon

@Suite("Confirmation queue")
final class ConfirmationQueueTests {
    private var queue = ConfirmationQueue()
    private var reply: ControlReply?

    private func add(_ request: any ControlOperation = RevokeToken(name: "ci"), awaitsActivation: Bool = false) {
        queue.add(at: .zero, awaitsActivation: awaitsActivation) { [unowned self] in
            reply = Acknowledgement($0).reply(.success("done"), to: request)
        }
    }

    /// Reports nodes n1, n2… that have `digest` in memory. A nil disk is a node that is off.
    private func report(
        _ disks: [RecordStorage?], digest: UInt64 = 2, isActivating: Bool = false, after time: Duration = .zero
    ) {
        let replicas = disks.enumerated().map { index, disk in
            var summary = RecordSummary()
            (summary.digest, summary.storage) = (digest, disk)
            return ReplicationProgress.Replica(name: "n\(index + 1)", isRunning: disk != nil, summary: summary)
        }
        queue.respond(
            with: ReplicationProgress(digest: digest, isActivating: isActivating, replicas: replicas),
            at: Instant.zero.advanced(by: time))
    }

    private let old = RecordStorage(digest: 1)
    private let new = RecordStorage(digest: 2)
    private let failing = RecordStorage(digest: 1, isFailing: true)

    @Test("a reply waits for the disks, but not for later changes")
    func disks() {
        add()
        report([new, old])
        #expect(reply == nil)
        report([new, new], digest: 3)
        #expect(reply?.message == "the token ci is revoked on every node" && queue.isEmpty)
    }

    @Test("nodes that are off or can't write are named at once")
    func exceptions() {
        add()
        report([failing, new, nil])
        #expect(reply?.ok == true && reply?.missing == ["n3", "n1"])
        #expect(reply?.message?.contains("n1 can't write to its card") == true)
    }

    @Test("a slow node is named after the timeout")
    func slowNode() {
        add()
        report([new, old], after: ConfirmationQueue.timeout)
        #expect(reply?.message == "the token ci is revoked, but n2 hasn't confirmed that yet")
    }

    @Test("the last disk that may work gets longer, and then the change fails")
    func notStored() {
        add()
        report([failing, old], after: ConfirmationQueue.timeout)
        #expect(reply == nil && queue.nextDeadline == Instant.zero.advanced(by: Persistence.timeout))
        report([failing, old], after: Persistence.timeout)
        #expect(reply?.ok == false)
    }

    @Test("a rollback waits for the record of its release")
    func rollback() {
        add(ActivateRelease(), awaitsActivation: true)
        report([old], digest: 1, isActivating: true)
        report([old])
        #expect(reply == nil)
        report([new])
        #expect(reply == .success("done"))
    }
}
