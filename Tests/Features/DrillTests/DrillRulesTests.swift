import ControlAPI
import Membership
import Testing
import Wire

@testable import Drill

@Suite("The decisions of a drill")
struct DrillRulesTests {
    private let members = (0..<3).map { (index: UInt64) in
        Member(
            session: Session(node: NodeID(high: 1, low: index), bootCounter: 1, salt: 5), address: nil, state: .alive,
            incarnation: Incarnation(bootCounter: 1, salt: 5, counter: 0),
            info: MemberInfo(name: "n\(index)", isServing: true), since: .zero)
    }

    private func response(_ index: Int, _ reason: NodeFailure.Reason? = nil) -> DrillRules.Response {
        let failure = reason.map { NodeFailure(id: "", name: "n\(index)", reason: $0, message: "no") }
        return .init(member: members[index], message: reason == nil ? "yes" : nil, failure: failure)
    }

    private func makeRules(count: Int) throws -> DrillRules {
        let nodes = (0..<count).map { response($0) }
        return try #require(DrillRules(nodes: nodes, leader: members[0].id, isStandardMode: false))
    }

    private func time(_ milliseconds: Int) -> Instant { Instant.zero.advanced(by: .milliseconds(milliseconds)) }

    @Test(
        "only a node that answers gets a turn, and allows a pulled plug",
        arguments: [(nil, nil), (.olderVersion, .skipped), (.down, .failed)]
            as [(NodeFailure.Reason?, DrillReport.State?)])
    func turn(reason: NodeFailure.Reason?, state: DrillReport.State?) throws {
        let nodes = [response(0), response(1, reason)]
        let rules = try #require(DrillRules(nodes: nodes, leader: members[0].id, isStandardMode: false))
        #expect(rules.obstacle(for: members[1])?.state == state)
        let report = DrillReport(number: 1, runner: "", address: "", plug: true, steps: [])
        #expect(rules.phase(after: report) == (reason == nil ? .plug : .done))
    }

    @Test("a turn fails if its second address fails, stays unchecked or is lost")
    func verdicts() throws {
        let rules = try makeRules(count: 2)
        func findings(_ second: DrillRules.Response, lost: [String] = []) -> [String] {
            rules.verdict(on: members[0].id, inside: [[response(1)], [second]], outside: nil, lost: lost).findings
        }
        #expect(findings(response(1)) == ["The site works from n1."])
        #expect(findings(response(1, .failed)) == ["Seen from n1: no"])
        #expect(findings(response(1, .unreachable)).first == "n1 couldn't check the site in time.")
        #expect(findings(response(1), lost: ["fd00::1"]) == ["It lost fd00::1 during the test."])
    }

    @Test("a node's own check only counts if it is alone, and missing checks are named")
    func peerChecks() throws {
        let (id, lingering) = (members[0].id, DrillRules.Response(member: members[1], message: nil, failure: nil))
        func verdict(of count: Int, _ peers: DrillRules.Response...) throws -> DrillRules.Verdict {
            try makeRules(count: count).verdict(on: id, inside: [peers + [response(0)]], outside: nil, lost: [])
        }
        #expect(try verdict(of: 1).state == .passed)
        #expect(try verdict(of: 2).state == .skipped)
        #expect(try verdict(of: 2, lingering).state == .failed)
        #expect(try verdict(of: 3, lingering, response(2)).findings[0].contains("from n2. n1 couldn't try"))
        #expect(try verdict(of: 3, response(2), response(1)).findings == ["The site works from n1 and n2."])
        #expect(DrillRules.needsRetry(on: id, inside: [[lingering, response(0)]]))
        for settled in [[response(0)], [lingering, response(2)], [lingering, response(0, .failed)]] {
            #expect(!DrillRules.needsRetry(on: id, inside: [settled]))
        }
    }

    @Test("the outage is the longest time without a good response", arguments: [200, 503])
    func outage(status: Int) {
        var meter = OutageMeter(members: members, at: .zero)
        let survivors = Array(members.prefix(2))
        meter.recordResponse(status: 200, at: time(100))
        let early = meter.update(members: survivors, isLinkDown: false, at: time(500))
        for milliseconds in [1100, 1600] { meter.recordResponse(status: status, at: time(milliseconds)) }
        let end = meter.update(members: survivors, isLinkDown: false, at: time(status == 200 ? 1600 : 20500))
        #expect(early?.phase == nil)
        #expect(end?.outage == DrillReport.Outage(unplugged: ["n2"], milliseconds: status == 200 ? 1000 : nil))
    }

    @Test("a node that is cut off doesn't report the others as unplugged")
    func cutOff() {
        var meter = OutageMeter(members: members, at: .zero)
        _ = meter.update(members: [members[0]], isLinkDown: false, at: .zero)
        let end = meter.update(members: [members[0]], isLinkDown: false, at: time(20000))
        #expect(end?.phase == .interrupted)
    }
}
