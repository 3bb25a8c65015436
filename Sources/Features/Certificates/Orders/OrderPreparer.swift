internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Logging
internal import Settings

/// Does what must happen before the ACME server is asked to order or to validate: it picks the challenge for each name,
/// and involves the other homes.
struct OrderPreparer: Sendable {
    /// What the ACME worker does next.
    enum Result {
        /// Take the step. There is a solver if there is an order.
        case proceed(OrderSolver?)
        /// Look again later.
        case wait
        /// No name can be validated now, for this reason. Look again later.
        case postpone(String)
        /// Some names can't be validated. The others may be ordered without them.
        case fail([FailedName])
    }

    private let context: any FeatureContext
    private var gate: OrderGate
    private var backoff = Self.minBackoff
    /// When to look again after a delay.
    private var nextCheck: ContinuousClock.Instant?

    private static let minBackoff = Duration.seconds(3)
    private static let maxBackoff = Duration.seconds(60)

    init(_ context: any FeatureContext) {
        (self.context, gate) = (context, OrderGate(relay: ChallengeRelay(context: context)))
    }

    /// Forgets all waits, because nothing is due.
    mutating func reset() {
        gate.reset()
        (backoff, nextCheck) = (Self.minBackoff, nil)
    }

    /// Prepares a new order, or the validation of `order`.
    mutating func prepare(_ order: Issuance.Order?, history: IssuanceHistory, at time: Int64) async -> Result {
        if let nextCheck, nextCheck > .now, history.nextOrder == .whenDue { return .wait }
        let isShared = context.homes.linked?.others.isEmpty == false
        let zone = context.node.view.configuration.ingress.makeTXTProvider().map {
            ProviderChallengeZone(provider: $0, isShared: isShared)
        }
        if order == nil, gate.isQueued(sharesTXTValue: zone?.hasSingleValue == true) { return .wait }
        let names = order?.names ?? history.namesToOrder
        let plan = await ChallengePlan(names, zone: zone)
        var failed = plan.impossibleNames
        switch await gate.check(plan.httpNames, order: order, history: history, at: time) {
        case .proceed: break
        case .wait: return delay(.wait)
        case .blocked(let blocked):
            failed += blocked
            guard failed.count == names.count else { break }
            return delay(.postpone(blocked.prefix(3).map(\.detail).joined(separator: "; ")))
        }
        return failed.isEmpty ? .proceed(order.map { makeSolver(for: $0, plan, zone) }) : .fail(failed)
    }

    private mutating func delay(_ result: Result) -> Result {
        nextCheck = .now + backoff
        backoff = min(backoff + Self.minBackoff, Self.maxBackoff)
        return result
    }

    private func makeSolver(
        for order: Issuance.Order, _ plan: ChallengePlan, _ zone: ProviderChallengeZone?
    ) -> OrderSolver {
        OrderSolver(plan, zone: zone) { [context] values in
            let entries = values.flatMap { name, values in
                values.map { ChallengeRecords.Entry(name: name, value: $0, for: order) }
            }
            let isListed = await context.node.update {
                $0.updateChallengeRecords { $0.add(entries) }
            } until: {
                entries.allSatisfy(($0[ChallengeRecords.key]?.entries ?? []).contains)
            }
            await context.node.waitForPeers()
            return isListed
        } willFallBack: { [context] reason in
            context.logger.warning("the issuer can't check the names by DNS, so it tries port 80: \(reason)")
            _ = await ChallengeRelay(context: context).send(RelayedChallenges(order))
        }
    }
}
