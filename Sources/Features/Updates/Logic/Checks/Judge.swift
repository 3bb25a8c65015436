internal import Wire

/// Turns the findings about nodes in a trial into verdicts.
struct Judge: Sendable {
    /// How many good samples in a row let a node have visitors.
    private static let samplesToPass = 3
    /// How many wrong samples in one trial reject it. Fewer can come from a publish that the revision shows late.
    private static let samplesToReject = 3

    private struct Case {
        let probe: Probe
        var isSoaking = false
        /// Whether the node has passed once. Until then it may still be starting.
        var hasPassed = false
        var goodCount = 0
        var wrongCount = 0
        /// The first good sample with visitors since the last trouble.
        var soakStart: Instant?
        var outageStart: Instant?
        var outcome: Verdict.Outcome?
        var reason = ""
    }

    /// A case ends when its node is gone, so a soak never spans an absence.
    private var cases: [Case] = []

    mutating func step(_ cluster: ClusterView, into actions: inout RolloutActions) {
        let judge = cluster.view.node
        cases = cluster.records.nodes.compactMap { node, update in
            guard update.phase.isJudged, cluster.isPresent(node), let probe = Probe(node, update),
                probe.trial.referee == .neighbours ? cluster.judges(of: node).contains(judge) : node == judge,
                !cluster.records.verdicts(on: node, in: update.plan).contains(where: \.outcome.isFailure)
            else { return nil }
            var current = cases.first { $0.probe == probe } ?? Case(probe: probe)
            current.isSoaking = update.phase == .soaking
            return current
        }
        for current in cases {
            actions.probes.append(current.probe)
            guard let outcome = current.outcome else { continue }
            let reason = outcome.isFailure ? "\(cluster.name(of: current.probe.node)) \(current.reason)." : ""
            let verdict = Verdict(on: current.probe, by: judge, outcome, reason: reason)
            if !cluster.records.verdicts.contains(verdict) { actions.changes.write(verdict, to: verdict.key) }
            guard outcome.isFailure else { continue }
            cluster.block(current.probe.trial, of: current.probe.plan, reason: reason, into: &actions.changes)
        }
    }

    mutating func report(_ finding: Finding, for probe: Probe, timing: RolloutTiming, at now: Instant) {
        guard let index = cases.firstIndex(where: { $0.probe == probe }), cases[index].outcome != .rejected else {
            return
        }
        var current = cases[index]
        defer { cases[index] = current }
        switch finding {
        case .inconclusive:
            return
        case .same:
            current.goodCount += 1
            current.outageStart = nil
            if current.isSoaking { current.soakStart = current.soakStart ?? now }
            guard current.goodCount >= Self.samplesToPass else { return }
            current.hasPassed = true
            let soak = probe.trial.isRollback ? .zero : timing.soak
            current.outcome = current.soakStart.map { $0.duration(to: now) >= soak } == true ? .soaked : .passed
            return
        case .unavailable(let text):
            let start = current.outageStart ?? now
            current.outageStart = start
            let limit = current.isSoaking && current.hasPassed ? timing.outageLimit : timing.startupGrace
            if start.duration(to: now) >= limit { (current.outcome, current.reason) = (.rejected, text) }
        case .different(let text):
            current.wrongCount += 1
            if current.wrongCount >= Self.samplesToReject { (current.outcome, current.reason) = (.rejected, text) }
        }
        (current.goodCount, current.soakStart) = (0, nil)
        if current.outcome != .rejected { current.outcome = .doubted }
    }
}
