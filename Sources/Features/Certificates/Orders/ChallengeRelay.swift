internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Settings

/// Gets the HTTP-01 challenges of an order to all nodes of the other homes, because a name may lead to any of them.
struct ChallengeRelay: Sendable {
    let context: any FeatureContext

    /// Longer than a home takes to replicate the challenges. Twice that if it passes them on.
    private static let timeout = Duration.seconds(15)

    /// Sends challenges to all other homes, through a third one where there is no link. Returns the homes that don't
    /// have them.
    func send(_ challenges: RelayedChallenges) async -> [Home] {
        guard let homes = context.homes.linked else { return [] }
        var reached = await send(challenges, of: homes.own.id, to: homes.others.map(\.id))
        for helper in homes.others where reached.contains(helper.id) && !helper.followsOnly {
            let missing = homes.others.map(\.id).filter { !reached.contains($0) }
            guard !missing.isEmpty else { break }
            reached += await send(challenges, of: homes.own.id, to: [helper.id], forwardTo: missing)
        }
        return homes.others.filter { !reached.contains($0.id) }
    }

    /// Answers the challenges of `origin` from now on. Returns the homes that have them: this one, and those of
    /// `forwardTo` that it has reached.
    func accept(_ challenges: RelayedChallenges, of origin: HomeID, from sender: Home, forwardTo: [HomeID]) async
        -> [HomeID]
    {
        guard let homes = context.homes.linked, homes.other(origin) != nil, origin == sender.id || !sender.followsOnly
        else {
            return []
        }
        let key = RelayedChallenges.key(for: origin)
        if !challenges.tokens.isEmpty, context.node.records[key] != challenges {
            guard await context.node.update({ $0.write(challenges, to: key) }, until: { $0[key] == challenges }) else {
                return []
            }
            await context.node.waitForPeers()
        }
        let others = homes.others.map(\.id).filter { $0 != origin && forwardTo.contains($0) }
        return await [homes.own.id] + send(challenges, of: origin, to: others)
    }

    /// The response to a challenge of another home; nil for an unknown token.
    ///
    /// Only the names of the certificate are answered, so that no home gets one for other names that lead here.
    func keyAuthorization(forToken token: String, host: String) -> String? {
        guard let homes = context.homes.linked, context.node.view.configuration.https.names.contains(host) else {
            return nil
        }
        let records = context.node.records
        return homes.others.compactMap { records[RelayedChallenges.key(for: $0.id)]?.keyAuthorization(forToken: token) }
            .first
    }

    private func send(
        _ challenges: RelayedChallenges, of origin: HomeID, to homes: [HomeID], forwardTo: [HomeID] = []
    ) async -> [HomeID] {
        let request = CertificateRequest.relay(challenges, origin: origin, forwardTo: forwardTo).encoded
        let timeout = forwardTo.isEmpty ? Self.timeout : Self.timeout * 2
        return await homes.concurrentMap { home -> [HomeID] in
            let response = try? await context.links.request(.certificate, request, to: home, timeout: timeout)
            return CertificateRequest.homes(inResponse: response ?? []).filter(([home] + forwardTo).contains)
        }.flatMap { $0 }
    }
}
