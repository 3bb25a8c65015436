internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import Logging

/// The request and the answer with which a home joins, on a connection that uses an invitation's key. Either side may
/// have dialed.
struct JoinExchange {
    private let context: LinkContext
    private let connection: LinkConnection

    /// How long a side waits for the other, which may have to store a change on all its nodes.
    private static let timeout = Duration.seconds(30)

    /// The problem when the connection ends early. The inviter may or may not have stored the new home.
    static let interrupted = HomeProblem.other(
        "The connection to the other home broke. Run the command again, with the same code.")

    init(_ context: LinkContext, _ connection: LinkConnection) {
        (self.context, self.connection) = (context, connection)
    }

    /// The inviting side. The code is marked as used on all live nodes before the answer leaves.
    func admit(with invitation: Invitation) async {
        guard case .join(let publicKey, let addresses)? = await receive() else { return }
        var answer: HomeMessage
        do throws(HomeProblem) {
            if invitation.usedBy == nil, let refusal = context.links.refusal(of: invitation) { throw .refused(refusal) }
            answer = .admitted(
                try await context.store.change {
                    try $0.admit(publicKey, addresses: addresses, with: invitation.secret, at: SettingsProposal.now)
                })
            context.logger.notice("the home \"\(invitation.name)\" has joined")
            context.daemon.events.record(.home, "The home \"\(invitation.name)\" has joined.", level: .info)
        } catch {
            context.logger.notice("the invitation for \(invitation.name) was refused. \(error)")
            answer = .refused(.unavailable)
            if case .refused(let refusal) = error { answer = .refused(refusal) }
        }
        try? await connection.send(answer.encoded, on: .homes)
        // The other side closes when it has the answer.
        _ = await receive()
    }

    /// The invited side. Returns nil once this home has joined.
    func join(_ join: PendingJoin) async -> HomeProblem? {
        let request = HomeMessage.join(publicKey: join.identity.publicKey, addresses: join.addresses)
        try? await connection.send(request.encoded, on: .homes)
        switch await receive() {
        case .admitted(let list)?:
            do { try await context.store.change { try $0.completeJoin(join, with: list) } } catch { return error }
            return nil
        case .refused(let refusal)?: return .refused(refusal)
        default: return Self.interrupted
        }
    }

    private func receive() async -> HomeMessage? {
        try? await LinkError.withTimeout(Self.timeout) { [connection] in
            try HomeMessage(decoding: await connection.receive(on: .homes))
        }
    }
}
