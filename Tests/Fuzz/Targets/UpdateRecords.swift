import ClusterState
import Wire

@testable import Updates

extension FuzzTarget {
    /// The records of an update, each with a length prefix, and then a linked home's report.
    static let updateRecords = FuzzTarget("update-records", maxLength: 4000) {
        let (node, digest) = (NodeID(high: 0, low: 1), String(repeating: "a", count: 64))
        guard let version = SystemVersion("1.1"),
            let bundle = UpdateBundle(version: version, compatible: "pi", digest: digest, size: 1)
        else { return [] }
        var update = NodeUpdate(system: SlotStatus(version: version, compatible: "pi", isTrial: true))
        (update.phase, update.plan) = (.soaking, 7)
        update.trial = Trial(version: version, isRollback: false, referee: .itself, healthyApps: ["shop"])
        guard let probe = Probe(node, update) else { return [] }
        let block = BlockedVersion(version, cause: .failed, reason: "It crashed.")
        var report = HomeReport()
        (report.blocked, report.finished) = ([block], bundle)
        report.relayed = [RelayedReport(.init(id: 3, name: "y", report: report, isReachable: true))]
        let values: [any RecordValue] = [
            UpdatePlan(id: 7, installing: bundle, isRetry: false, voters: [node]), PlanMark(plan: 7),
            UpdateTurn(plan: 7, node: node), update, Verdict(on: probe, by: node, .soaked), block,
        ]
        return [values.flatMap { InputReader.lengthPrefixed(encoding(of: $0)) } + report.encoded]
    } check: { bytes throws(Violation) in
        let node = NodeID(high: 0, low: 1)
        var (input, replica) = (InputReader(bytes), RecordReplica(node: node, keyFingerprint: 1))
        func store<Value>(_ key: RecordKey<Value>) throws(Violation) {
            var reader = ByteReader(input.readLengthPrefixed())
            guard let value = try? Value(from: &reader) else { return }
            try require(replica.write(value, to: key), "a value doesn't fit into a record")
            try require(replica.records[key] == value, "a value changes when it is stored")
        }
        try store(UpdatePlan.key)
        try store(PlanMark.downtimeAllowed)
        try store(UpdateTurn.key)
        try store(NodeUpdate.key(node))
        try store(RecordKey<Verdict>("any"))
        try store(RecordKey<BlockedVersion>("1.0"))
        let member = RolloutMember(id: node, name: "pi", presence: .alive, isHealthy: true, isDraining: false)
        var view = RolloutView(
            node: node, members: [member], records: replica.records, isSynced: true, worker: node,
            system: replica.records[NodeUpdate.key(node)]?.system)
        if let report = try? HomeReport(decoding: input.readRemainder()) {
            try require((try? HomeReport(decoding: report.encoded)) == report, "a report changes")
            try require(report.encoded.count <= 4096, "a report is too large")
            view.homes = HomeReports(
                id: 1, own: nil,
                others: [
                    .init(id: 2, name: "x", report: report, isReachable: true),
                    .init(id: 3, name: "y", report: HomeReport(), isReachable: false),
                ])
        }
        var rollout = Rollout()
        for minute in 0..<8 {
            let actions = rollout.step(view, at: Instant.zero.advanced(by: .seconds(60 * minute)))
            try require(view.system != nil || actions.task == nil, "a node without slots gets a task")
            actions.changes.apply(to: &replica)
            view.records = replica.records
            try require(RolloutSummary(view).nodes.count == 1, "the summary invents a node")
        }
    }

    /// Three versions, one on each line.
    static let systemVersions = FuzzTarget("system-versions", maxLength: 200) {
        [Array("1:0.1.0~git20261227.b6906b7-1\n0.1.0+build2\n0.01.0".utf8)]
    } check: { bytes throws(Violation) in
        let versions = bytes.split(separator: 10).prefix(3).compactMap {
            SystemVersion(String(decoding: $0, as: UTF8.self))
        }
        for one in versions {
            try require(
                one.text.utf8.allSatisfy { (0x21...0x7E).contains($0) }, "a version has a space or a control character")
            for other in versions {
                try require([one < other, one == other, other < one].count { $0 } == 1, "the order isn't total")
                try require(
                    !versions.contains { one < other && other < $0 && !(one < $0) }, "the order isn't transitive")
            }
        }
    }

    private static func encoding(of value: any RecordValue) -> [UInt8] {
        var writer = ByteWriter()
        value.write(to: &writer)
        return writer.bytes
    }
}
