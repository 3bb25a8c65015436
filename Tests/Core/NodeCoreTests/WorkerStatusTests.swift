import Membership
import Testing
import Wire

@testable import NodeCore

@Suite("The node that does a home's outside work")
struct WorkerStatusTests {
    private func id(_ number: UInt64) -> NodeID { NodeID(high: 0, low: number) }

    private func member(_ number: UInt64, _ state: Member.State = .alive, serves: Bool = true, isOld: Bool = false)
        -> Member
    {
        var info = MemberInfo(name: "n\(number)", isServing: serves)
        info.canBeWorker = !isOld
        return Member(
            session: Session(node: id(number), bootCounter: 1, salt: 0), address: nil, state: state,
            incarnation: Incarnation(bootCounter: 1, salt: 0, counter: 0), info: info, since: .zero)
    }

    @Test("an older version never becomes the worker, and a node that serves comes first")
    func ranking() {
        let members = [member(1, isOld: true), member(2, serves: false), member(3), member(4)]
        #expect(WorkerStatus(members: members, claim: id(1), node: id(3)).isWorker)
        #expect(!WorkerStatus(members: members, claim: nil, node: nil).isWorker)
        #expect(WorkerStatus(members: Array(members.prefix(2)), claim: nil, node: id(2)).isWorker)
    }

    @Test(
        "the worker keeps its role when a lower ID returns, and while it is only suspect",
        arguments: Member.State.allCases)
    func incumbent(state: Member.State) {
        let status = WorkerStatus(members: [member(1), member(2, state)], claim: id(2), node: id(1))
        #expect(status.worker == id(state.isPresent ? 2 : 1) && !status.mayTakeOver)
    }

    @Test("the worker sends the alerts, or else the first node whose version can")
    func alertSender() {
        var members = [member(1), member(2), member(3)]
        (members[1].info.sendsAlerts, members[2].info.sendsAlerts) = (true, true)
        func senders(claim: UInt64) -> [UInt64] {
            [1, 2, 3].filter { WorkerStatus(members: members, claim: id(claim), node: id($0)).sendsAlerts }
        }
        #expect(senders(claim: 3) == [3] && senders(claim: 1) == [2])
    }

    @Test("the worker runs the jobs, or else the first node whose version can; never an older one")
    func jobWorker() {
        var members = [member(1), member(2), member(3)]
        #expect(WorkerStatus(members: members, claim: id(1), node: id(1)).jobWorker == nil)
        (members[1].info.runsJobs, members[2].info.runsJobs) = (true, true)
        func workers(claim: UInt64) -> [UInt64] {
            [1, 2, 3].filter { WorkerStatus(members: members, claim: id(claim), node: id($0)).runsJobs }
        }
        #expect(workers(claim: 3) == [3] && workers(claim: 1) == [2])
    }

    @Test("only the first node that serves may replace a worker that doesn't")
    func takeover() {
        let members = [member(1, serves: false), member(2), member(3)]
        #expect(
            [2, 3].map { WorkerStatus(members: members, claim: id(1), node: id($0)).mayTakeOver } == [true, false])
        let idle = [member(1, serves: false), member(2, serves: false)]
        #expect(!WorkerStatus(members: idle, claim: id(2), node: id(1)).mayTakeOver)
    }
}
