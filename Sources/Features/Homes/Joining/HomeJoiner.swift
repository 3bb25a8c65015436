internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import LinuxPlatform
internal import Wire

/// Executes `bramble home join` on the node where it was typed.
struct HomeJoiner {
    let context: LinkContext
    let code: InvitationCode

    /// No further round of attempts starts after this time. It covers a takeover in the other home.
    private static let retryPeriod = Duration.seconds(25)
    /// How long to wait for an inviter that dials.
    private static let acceptTimeout = Duration.seconds(60)
    /// A single refusal may come from a node that doesn't have the invitation yet.
    private static let maxRefusals = 4

    /// Returns when this home has stored its new identity.
    func join(addresses: [HomeAddress]) async throws(HomeProblem) {
        context.joinProblem.publish(nil)
        let isRetry = context.links.stored.value.pendingJoin?.secret == code.secret
        let join = try await context.store.change { [code] in try $0.beginJoin(code, addresses: addresses) }
        guard let problem = code.addresses.isEmpty ? await accept(join) : await dial(join) else { return }
        // If the inviter may have stored this home's key, another attempt needs the same one.
        var needsKey = isRetry || context.joinProblem.value != nil
        if case .refused = problem { needsKey = false }
        try? await context.store.change { [needsKey] in needsKey ? $0.suspendJoin(join) : $0.cancelJoin(join) }
        throw problem
    }

    private func dial(_ join: PendingJoin) async -> HomeProblem? {
        let inviter = HomeID(publicKey: code.inviterKey)
        let dialer = LinkDialer(.invitation(id: code.secret.id), key: code.secret.linkKey) { $0 == inviter }
        let deadline = MonotonicClock.now().advanced(by: Self.retryPeriod)
        var (round, refusals, problem) = (0, 0, JoinExchange.interrupted)
        repeat {
            switch await DialRound(code.addresses, round: round, context: context).run(dialer) {
            case .success(let connection):
                defer { connection.close() }
                let result = await JoinExchange(context, connection).join(join)
                context.joinProblem.publish(result)
                guard result == JoinExchange.interrupted else { return result }
            case .failure(let failure) where failure.cause?.isRefusal == true:
                refusals += 1
                problem = .other(
                    "The server at \(code.addresses[0]) doesn't know this code. It has expired or was withdrawn, or "
                        + "the address is wrong. Make a new one in the other home, with `bramble home invite`.")
            case .failure(let failure):
                problem = .other(
                    "Nothing was changed, because the other home can't be reached. \(failure.description) "
                        + unreachableAdvice)
            }
            round += 1
            guard refusals < Self.maxRefusals, MonotonicClock.now() < deadline else { break }
        } while await sleepUnlessCancelled(.seconds(1))
        return context.joinProblem.value ?? problem
    }

    private var unreachableAdvice: String {
        let isPrivate = code.addresses.allSatisfy { $0.ip?.isPublic == false }
        let cause =
            isPrivate
            ? "That address only works inside its own network." : "`bramble check --outside` there may show why."
        return
            "\(cause) If the address is wrong, run `bramble home invite` there again. Otherwise the code still works."
    }

    /// Waits until the worker has joined on a connection from the inviter.
    private func accept(_ join: PendingJoin) async -> HomeProblem? {
        let deadline = MonotonicClock.now().advanced(by: Self.acceptTimeout)
        while await sleepUnlessCancelled(.milliseconds(100)), MonotonicClock.now() < deadline {
            if context.links.linked?.own.id == join.identity.id { return nil }
            if let problem = context.joinProblem.value, problem != JoinExchange.interrupted { return problem }
        }
        return context.joinProblem.value
            ?? .other(
                "Nothing was changed, because \"\(code.inviterName)\" didn't connect within a minute. Either it can't reach "
                    + "this home, or the code was used or has expired.")
    }
}
