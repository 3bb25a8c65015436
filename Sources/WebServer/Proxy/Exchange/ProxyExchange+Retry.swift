internal import Balancing
internal import NIOCore

// Copies that don't answer.
extension AppExchange {
    /// A request that brings apps down must not get to all of them.
    private static let mostLosses = 1
    /// How long the beginning of an answer waits for its rest. By then, it is known if the copy's node has died.
    private static let holding = TimeAmount.seconds(3)

    /// Whether the request can be given to another copy without harm.
    var isRepeatable: Bool {
        !hasAnswer && !hasSentBody && request.isRepeatable && losses < Self.mostLosses && copy != nil
    }

    func mayRepeat() -> Bool { isRepeatable && app.mayRepeat() }

    /// Asks another copy if the computer of this one has vanished. If that can't be done, the visitor must know that nothing comes.
    func leaveIfGone(_ now: NIODeadline) {
        guard let connection, let copy else { return connections.unwatch(self) }
        if leaveHungCopy() { return }
        if isQuiet(for: Self.patience, at: now), apps.isLost(copy) {
            connection.close()
            return fail(.broken)
        }
        guard isRepeatable, isQuiet(for: Self.patience, at: now), connection.isOwed,
            app.hasOther(than: copy, besides: tried), mayRepeat()
        else { return }
        leave(copy, .silent, hasVanished: true)
    }

    /// A copy that has been found not to answer won't answer this request either. Another one may.
    private func leaveHungCopy() -> Bool {
        guard isRepeatable, let copy, connection != nil, apps.isDown(copy, of: app.route.name, besides: tried),
            mayRepeat()
        else { return false }
        leave(copy, nil)
        return true
    }

    private func leave(_ copy: ServedCopy, _ problem: CopyProblem?, hasVanished: Bool = false) {
        losses += 1
        connection?.close()
        connection = nil
        goElsewhere(problem, hasVanished: hasVanished)
    }

    /// Whether the app has said nothing for so long.
    func isQuiet(for time: TimeAmount, at now: NIODeadline) -> Bool { now - lastWord > time }

    /// Ends it if the app is too slow.
    func checkDeadlines(_ now: NIODeadline) {
        if ticket != nil {
            if let waitingSince, now - waitingSince > TimeAmount(app.route.queueTimeout) { fail(.full) }
            return
        }
        if isQuiet(for: min(Self.holding, TimeAmount(app.route.answerTimeout)), at: now) { connection?.release() }
        let limit = TimeAmount(hasAnswer ? app.route.silence : app.route.answerTimeout)
        guard !leaveHungCopy(), connection != nil, now - lastWord > limit else { return }
        // While the visitor still sends, or doesn't take what there is, it is not the app's fault.
        guard hasWholeRequest || hasAnswer || !hasRoom, visitor?.canTakeMore(of: self) ?? false else { return }
        connection?.close()
        fail(.late)
    }
}
