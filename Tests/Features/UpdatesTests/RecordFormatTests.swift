import ClusterState
import Testing
import Wire

@testable import Updates

/// The systems in both slots read these formats, so the fixtures must never change.
struct RecordFormatTests {
    private let node = NodeID(high: 1, low: 2)
    private let nodeBytes = "00000000000000010000000000000002"
    private let plan = "0000000000000007"
    private let bundleBytes = "0132" + "027069" + "40" + String(repeating: "6162", count: 32) + "0000000000000005"

    private func bytes(_ hexadecimal: String) -> [UInt8] {
        let digits = Array(hexadecimal)
        return stride(from: 0, to: digits.count, by: 2).compactMap { UInt8(String(digits[$0...$0 + 1]), radix: 16) }
    }

    /// Checks the record's name and bytes, that a newer version may append fields, and that truncated bytes are refused.
    private func check<Value>(_ value: Value, key: RecordKey<Value>, name: String, _ fixture: String) {
        var replica = RecordReplica(node: node, keyFingerprint: 1)
        replica.write(value, to: key)
        #expect(replica.records[name] == bytes(fixture), "\(name)")
        replica.set(name, to: bytes(fixture + "ffff"))
        #expect(replica.records[key] == value)
        replica.set(name, to: bytes(fixture).dropLast())
        #expect(replica.records[key] == nil)
    }

    @Test("plans, marks and turns")
    func plans() throws {
        let update = UpdatePlan(id: 7, installing: try bundle("2"), isRetry: true, voters: [node])
        check(update, key: UpdatePlan.key, name: "update-plan current", "\(plan)01\(bundleBytes)0101\(nodeBytes)")
        check(
            UpdatePlan(id: 7, leaving: try version("2")), key: UpdatePlan.key, name: "update-plan current",
            "\(plan)0001320000")
        check(PlanMark(plan: 7), key: PlanMark.cancelled, name: "update-mark cancelled", plan)
        check(PlanMark(plan: 7), key: PlanMark.downtimeAllowed, name: "update-mark downtime", plan)
        check(
            UpdateTurn(plan: 7, node: node), key: UpdateTurn.key, name: "update-turn current", "\(plan)01\(nodeBytes)")
    }

    @Test("a node in a trial, and a verdict")
    func trial() throws {
        var update = NodeUpdate(
            system: SlotStatus(version: try version("2"), compatible: "pi", isTrial: true, other: try version("1")))
        (update.phase, update.plan, update.percent, update.problem) = (.reverting, 7, 10, "x")
        update.trial = Trial(version: try version("2"), isRollback: false, referee: .itself, healthyApps: ["shop"])
        let (system, trial) = ("010132027069" + "0101013100", "010132000201" + "d4b91ed0" + "00")
        check(update, key: NodeUpdate.key(node), name: "update-node \(node)", "\(system)09\(plan)\(trial)0a0178")
        let verdict = Verdict(on: try #require(Probe(node, update)), by: node, .rejected, reason: "x")
        check(
            verdict, key: verdict.key, name: "update-verdict \(node) 0000000000000002",
            "\(nodeBytes)\(nodeBytes)\(plan)00020178")
    }

    @Test("a block, and a home's report")
    func blocks() throws {
        let block = BlockedVersion(try version("2"), cause: .rolledBack, reason: "x")
        check(block, key: block.key, name: "update-blocked 2", "0132010178")
        var report = HomeReport()
        (report.activity, report.blocked, report.finished, report.installing) = (
            .running, [block], try bundle("2"), block.version
        )
        let withoutRelayed = "0201013201017801\(bundleBytes)010132"
        #expect(try HomeReport(decoding: bytes(withoutRelayed)) == report)
        report.relayed = [RelayedReport(.init(id: 9, name: "Attic", report: report, isReachable: true))]
        #expect(report.encoded == bytes(withoutRelayed + "0100000000000000090102010132010132"))
        #expect(try HomeReport(decoding: report.encoded + [1]) == report)
    }

    @Test("the largest values fit into their records")
    func limits() throws {
        let (long, text) = (
            try version(String(repeating: "1", count: SystemVersion.maxLength)), String(repeating: "ä", count: 500)
        )
        var update = NodeUpdate(system: SlotStatus(version: long, compatible: text, other: long, failed: long))
        update.trial = Trial(
            version: long, isRollback: false, referee: .itself, healthyApps: Set((0..<200).map(String.init)))
        update.problem = text.clipped()
        let block = BlockedVersion(long, cause: .failed, reason: text)
        var replica = RecordReplica(node: node, keyFingerprint: 1)
        replica.write(update, to: NodeUpdate.key(node))
        replica.write(block, to: block.key)
        #expect(replica.records[NodeUpdate.key(node)] == update && replica.records[block.key] == block)
        var report = HomeReport()
        (report.blocked, report.installing) = (Array(repeating: block, count: HomeReport.maxBlockCount), long)
        report.finished = try bundle(long.text)
        let relayed = RelayedReport(.init(id: 9, name: "Attic", report: report, isReachable: true))
        report.relayed = Array(repeating: relayed, count: HomeReport.maxRelayedCount)
        #expect(report.encoded.count + 255 <= 4096, "with the longest name of hardware")
    }
}
