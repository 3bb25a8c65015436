internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import OperatorTools
internal import Outside
internal import Settings

/// Obtains and renews the ACME certificate for the public names when `RenewalSchedule` selects this node.
struct ACMEWorker: Sendable {
    let desiredCertificate: CertificateSpec
    let accountOptions: ACMEAccountOptions
    let context: any FeatureContext

    /// The polling interval while an order or renewal is due.
    private static let pollInterval = Duration.milliseconds(500)
    /// The polling interval while nothing is due.
    private static let idlePollSeconds: Int64 = 2
    /// The delay after the result of a step could not be replicated, so that the ACME server isn't asked repeatedly.
    private static let failureBackoff = Duration.seconds(600)
    /// The delay before a failed renewal information (ARI) request is retried.
    private static let renewalInfoRetrySeconds: Int64 = 3600

    /// Works until the task is cancelled. `onPoll` runs before each look at the shared records.
    func run(onPoll: () -> Void) async {
        var schedule = RenewalSchedule()
        var preparer = OrderPreparer(context)
        var provider = context.node.view.configuration.ingress.dnsProvider
        var delay = Self.pollInterval
        repeat {
            onPoll()
            guard let node = context.node.view.node else { continue }
            endBackoff(ifChanged: &provider)
            let (time, issuance) = (Self.unixTime, node.records.issuance)
            if issuance.hasOrphanedParts { context.changes.post { $0.removeOrphanedIssuanceParts() } }
            let secondsLeft = time.map { issuance.nextAttempt(for: desiredCertificate, at: $0) - $0 } ?? 0
            delay = secondsLeft > 0 ? .seconds(min(secondsLeft, Self.idlePollSeconds)) : Self.pollInterval
            if secondsLeft > 0 { preparer.reset() }
            if let step = schedule.advance(node, for: desiredCertificate, time: time, at: MonotonicClock.now()) {
                delay = await prepareAndExecute(step, issuance, &preparer) ? Self.pollInterval : Self.failureBackoff
            } else if secondsLeft > 0, let time, RenewalSchedule.isCheckDue(node, for: desiredCertificate, time: time) {
                delay = await refreshRenewalInfo(issuance, at: time) ? Self.pollInterval : Self.failureBackoff
            }
        } while await sleepUnlessCancelled(delay)
    }

    /// Nil while the wall clock is not set.
    static var unixTime: Int64? { WallClock.isSynchronized ? Int64(Glibc.time(nil)) : nil }

    /// Tries again at once after a failed validation if there is another provider now, or other credentials.
    private func endBackoff(ifChanged previous: inout DNSCredentials?) {
        let provider = context.node.view.configuration.ingress.dnsProvider
        defer { previous = provider }
        guard provider != previous, provider != nil,
            let reason = history.failure?.reason, [.validationFailed, .dnsFailed, .homeUnreachable].contains(reason)
        else { return }
        context.changes.post { [desiredCertificate] in
            $0.updateIssuanceHistory(for: desiredCertificate) { $0.failure?.retryAt = 0 }
        }
    }

    /// Fetches and replicates the renewal window (ARI). If the request fails, the previous window stays in force.
    /// Returns false if replication fails.
    private func refreshRenewalInfo(_ issuance: Issuance, at time: Int64) async -> Bool {
        guard let issued = issuance.issued else { return true }
        let window = try? await RenewalWindow(of: issued, transport: ACMEHTTPTransport.make())
        let retryAfter = window == nil ? Self.renewalInfoRetrySeconds : window?.retryAfter
        let renewalInfo = IssuanceSchedule(issuance, for: desiredCertificate).updatedRenewalInfo(
            window: window?.period, retryAfter: retryAfter, at: time)
        return await replicate(
            { [desiredCertificate] in
                $0.updateIssuanceHistory(for: desiredCertificate) { $0.renewalInfo = renewalInfo }
            },
            until: { $0.history?.renewalInfo == renewalInfo })
    }

    // MARK: - ACME steps

    private enum Outcome: Sendable {
        case registered(Issuance.Account)
        case ordered(Issuance.Order, Issuance.Account)
        case issued(Issuance.IssuedCertificate)
    }

    /// Executes a step, unless its validation would fail. Returns false if replication fails.
    private func prepareAndExecute(
        _ step: RenewalSchedule.Step, _ issuance: Issuance, _ preparer: inout OrderPreparer
    ) async -> Bool {
        guard step != .register else { return await execute(step, issuance, solver: nil) }
        let (previous, time) = (issuance.history(for: desiredCertificate), Int64(Glibc.time(nil)))
        let result = await preparer.prepare(step == .finalize ? issuance.order : nil, history: previous, at: time)
        guard !Task.isCancelled else { return true }
        switch result {
        case .proceed(let solver): return await execute(step, issuance, solver: solver)
        case .wait: return true
        case .fail(let names): return await recordFailure(ACMEError(failedNames: names), during: step, issuance.order)
        case .postpone(let detail):
            let next = previous.postponing(.homeUnreachable, detail, at: time)
            guard next != previous, history == previous else { return true }
            logNewFailure(next, after: previous)
            return await replicate({ $0.recordAttempt(next, issued: nil, endsOrder: false) }) { $0.history == next }
        }
    }

    /// Executes a step and replicates its outcome. Returns false if replication fails.
    private func execute(_ step: RenewalSchedule.Step, _ issuance: Issuance, solver: OrderSolver?) async -> Bool {
        let existingAccount = issuance.account.flatMap { $0.directoryURL == desiredCertificate.directoryURL ? $0 : nil }
        let account =
            existingAccount
            ?? Issuance.Account(directoryURL: desiredCertificate.directoryURL, key: ACMEClient.generateKey(), url: "")
        // Replicate a new account key before registering it, so that a node that takes over uses the same account.
        if existingAccount == nil {
            guard await replicate({ $0.write(account, to: .acmeAccount) }, until: { $0.account == account }) else {
                return false
            }
        }
        do throws(ACMEError) {
            let outcome = try await sendRequests(step, account, issuance, solver ?? HTTPChallengeSolver())
            return await replicate(outcome, account)
        } catch {
            if error.isAccountDeactivated {
                let newAccount = Issuance.Account(
                    directoryURL: desiredCertificate.directoryURL, key: ACMEClient.generateKey(), url: "")
                context.changes.post { $0.write(newAccount, to: .acmeAccount) }
            }
            return await recordFailure(solver?.explain(error) ?? error, during: step, issuance.order)
        }
    }

    /// Sends the ACME requests of one step: register the account, create the order or finalize it.
    private func sendRequests(
        _ step: RenewalSchedule.Step, _ account: Issuance.Account, _ issuance: Issuance,
        _ solver: any ACMEChallengeSolver
    ) async throws(ACMEError) -> Outcome {
        var client = try await ACMEClient(
            account, accountOptions: accountOptions, solver: solver, transport: ACMEHTTPTransport.make())
        if step == .finalize, let order = issuance.order { return .issued(try await client.completeOrder(order)) }
        if step == .order {
            let names = issuance.history(for: desiredCertificate).namesToOrder
            return .ordered(
                try await client.createOrder(desiredCertificate, names: names, replacing: issuance.issued),
                client.account)
        }
        try await client.registerAccount()
        return .registered(client.account)
    }

    /// Writes a step's outcome to the shared records. Returns false if replication fails.
    private func replicate(_ outcome: Outcome, _ previousAccount: Issuance.Account) async -> Bool {
        switch outcome {
        case .registered(let account):
            return await replicate({ $0.write(account, to: .acmeAccount) }, until: { $0.account == account })
        case .ordered(let order, let account):
            if account != previousAccount { context.changes.post { $0.write(account, to: .acmeAccount) } }
            return await replicate({ $0.write(order, to: .acmeOrder) }, until: { $0.order == order })
        case .issued(let issued):
            let previous = history
            let history = previous.recordingSuccess(at: Int64(Glibc.time(nil)), names: issued.names)
            logNewFailure(history, after: previous)
            context.events.record(
                .certificate, "There is a new certificate for \(HumanFormat.list(issued.names)).", level: .info)
            return await replicate(
                { $0.recordAttempt(history, issued: issued, endsOrder: true) },
                until: { $0.issued == issued && $0.order == nil })
        }
    }

    private var issuance: Issuance { context.node.records.issuance }
    private var history: IssuanceHistory { issuance.history(for: desiredCertificate) }

    /// Replicates a failure, so that all nodes back off, and logs it if its reason is new. Returns false if replication
    /// fails.
    private func recordFailure(
        _ failure: ACMEError, during step: RenewalSchedule.Step, _ order: Issuance.Order?
    ) async -> Bool {
        // The daemon is stopping, or another node has completed the same order.
        guard !Task.isCancelled, step != .finalize || issuance.order == order else {
            return true
        }
        let (previous, time) = (history, Int64(Glibc.time(nil)))
        let next =
            failure.failedNames.isEmpty
            ? previous.recordingFailure(failure.reason, failure.detail, retryAfter: failure.retryAfter, at: time)
            : IssuanceSchedule(issuance, for: desiredCertificate).history(
                after: failure.failedNames, retryAfter: failure.retryAfter, at: time)
        logNewFailure(next, after: previous)
        let invalidatesOrder = step == .finalize && (failure.invalidatesOrder || !failure.failedNames.isEmpty)
        return await replicate(
            { $0.recordAttempt(next, issued: nil, endsOrder: invalidatesOrder) }, until: { $0.history == next })
    }

    private func logNewFailure(_ next: IssuanceHistory, after previous: IssuanceHistory) {
        guard let failure = next.failure, previous.failure?.reason != failure.reason else { return }
        context.logger.warning("\(CertificateWarning(failure, desiredCertificate, failed: next.failedNames).text)")
        context.events.record(.certificate, "The order of a certificate has failed.", level: .warning)
    }

    /// Applies a change to the replicated state, and waits up to ten seconds until it is visible locally, because the
    /// next step depends on it. Returns false on timeout.
    private func replicate(
        _ change: @escaping @Sendable (inout RecordReplica) -> Void,
        until isApplied: (Issuance) -> Bool
    ) async -> Bool {
        if await context.node.update(change, until: { isApplied($0.issuance) }) || Task.isCancelled { return true }
        context.logger.warning(
            "the nodes can't share the state of the certificate order. This node tries again in ten minutes"
        )
        return false
    }
}
