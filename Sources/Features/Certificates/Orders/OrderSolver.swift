internal import ClusterState
internal import Outside
internal import Synchronization

/// Prepares the challenges of one order: DNS-01 where the plan says so, and HTTP-01 for the other names.
///
/// If the provider fails, a name falls back to HTTP-01. So a mistake under `[dns]` can't end renewals that worked
/// without it.
final class OrderSolver: ACMEChallengeSolver {
    private let plan: ChallengePlan
    private let zone: (any ChallengeZone)?
    /// Lists TXT values for later removal, before they are added. Returns false if that fails.
    private let register: @Sendable ([String: [String]]) async -> Bool
    /// Runs before names fall back to HTTP-01, with the reason.
    private let willFallBack: @Sendable (String) async -> Void
    /// Why DNS-01 wasn't used for a name that could have used it.
    private let problems: Mutex<[String: String]>

    init(
        _ plan: ChallengePlan, zone: (any ChallengeZone)?,
        register: @escaping @Sendable ([String: [String]]) async -> Bool,
        willFallBack: @escaping @Sendable (String) async -> Void
    ) {
        (self.plan, self.zone, self.register, self.willFallBack) = (plan, zone, register, willFallBack)
        problems = Mutex(plan.problems)
    }

    func prepare(
        _ unanswered: [PendingAuthorization], validating: [PendingAuthorization]
    ) async throws(ACMEError) -> [PendingAuthorization: ChallengeType] {
        var types: [PendingAuthorization: ChallengeType] = [:]
        for pending in unanswered where txtValue(for: pending) == nil { types[pending] = .http01 }
        var batch = unanswered.filter { txtValue(for: $0) != nil }
        if zone?.hasSingleValue == true {
            batch = validating.contains { txtValue(for: $0) != nil } ? [] : Array(batch.prefix(1))
        }
        guard !batch.isEmpty, let zone else { return types }
        var values: [String: [String]] = [:]
        for (record, value) in batch.compactMap(txtValue) { values[record, default: []].append(value) }
        var type = ChallengeType.dns01
        do throws(DNSProviderError) {
            guard await register(values) else { throw .transient("the nodes can't share the list of TXT records") }
            try await zone.publish(values)
        } catch {
            let failed = batch.filter { $0.httpToken == nil || Task.isCancelled }.map {
                FailedName($0.name, .dnsFailed, detail: "\($0.name): \(error)")
            }
            guard failed.isEmpty else { throw ACMEError(failedNames: failed) }
            problems.withLock { [batch] problems in for pending in batch { problems[pending.name] = error.description }
            }
            await willFallBack(error.description)
            type = .http01
        }
        for pending in batch { types[pending] = type }
        return types
    }

    /// Adds the provider's problem to the names that failed after they fell back to HTTP-01.
    func explain(_ error: ACMEError) -> ACMEError {
        let problems = problems.withLock { $0 }
        var explained = error
        explained.failedNames = error.failedNames.map { failed in
            guard failed.reason == .validationFailed, let problem = problems[failed.name] else { return failed }
            return FailedName(failed.name, .dnsFailed, detail: "\(failed.name): \(problem), and port 80 failed, too")
        }
        return explained
    }

    private func txtValue(for pending: PendingAuthorization) -> (record: String, value: String)? {
        guard let record = plan.records[pending.name], let value = pending.txtValue else { return nil }
        return (record, value)
    }
}
