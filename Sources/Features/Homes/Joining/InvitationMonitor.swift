internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes

/// On the worker, ends invitations and joins when they expire, and dials the invited homes that can't dial this one.
struct InvitationMonitor {
    let context: LinkContext

    private static let expiryInterval = Duration.seconds(2)
    private static let dialInterval = Duration.seconds(5)
    /// Longer than `bramble home join` waits. It only passes if the command's node has stopped.
    private static let joinTimeout = Duration.seconds(90)

    /// Runs until the task is cancelled. It has no timer while there are no invitations.
    func run() async {
        let stored = context.links.stored
        await withDiscardingTaskGroup { group in
            group.addTask { await stored.run(forEach: { $0.invitations.isEmpty ? nil : true }) { _ in await expire() } }
            group.addTask { await stored.run(forEach: \.waitingJoin) { await expire($0) } }
            await stored.run(forEach: { guests(in: $0).isEmpty ? nil : true }) { _ in await dialGuests() }
        }
    }

    private func expire() async {
        let links = context.links
        repeat {
            guard links.stored.value.invitations.contains(where: { links.refusal(of: $0) == .expired }) else {
                continue
            }
            try? await context.store.change { $0.removeInvitations { links.refusal(of: $0) == .expired } }
        } while await sleepUnlessCancelled(Self.expiryInterval)
    }

    private func expire(_ join: PendingJoin) async {
        while await sleepUnlessCancelled(Self.joinTimeout) { try? await context.store.change { $0.suspendJoin(join) } }
    }

    /// The invitations whose home this one dials. A used one stays until its link is up, in case the answer was lost.
    private func guests(in stored: StoredHomes) -> [Invitation] {
        stored.invitations.filter { !$0.guestAddresses.isEmpty }
    }

    private func dialGuests() async {
        var (round, linkedOnce) = (0, Set<HomeID>())
        repeat {
            linkedOnce.formUnion(context.links.connected.value)
            for invitation in guests(in: context.links.stored.value) {
                guard invitation.usedBy.map(linkedOnce.contains) != true else { continue }
                let known = (context.links.linked?.list.active ?? []).map(\.id).filter { $0 != invitation.usedBy }
                let dialer = LinkDialer(.invitation(id: invitation.secret.id), key: invitation.secret.linkKey) {
                    !known.contains($0)
                }
                let result = await DialRound(invitation.guestAddresses, round: round, context: context).run(dialer)
                guard case .success(let connection) = result else { continue }
                await JoinExchange(context, connection).admit(with: invitation)
                connection.close()
            }
            round += 1
        } while await sleepUnlessCancelled(Self.dialInterval)
    }
}
