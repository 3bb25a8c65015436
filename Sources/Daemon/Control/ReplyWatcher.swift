internal import ControlAPI
internal import FeatureKit

/// Executes `watch`: repeats a request when the daemon's state changes, until its reply differs.
struct ReplyWatcher {
    let control: InProcessControl
    let updateCount: LatestValue<UInt64>

    /// The min time between two attempts. It also paces a client whose reply always differs, because it contains ages.
    private static let minInterval = Duration.milliseconds(200)

    /// Returns the first reply that is new or a failure, or else the one at the end of the wait.
    func reply(to watch: WatchRequest, from caller: Caller) async -> ControlReply {
        let request: any ControlOperation
        do { request = try OperationParser(control.operations).parse(watch.request) } catch {
            return .failure("\(error)")
        }
        guard request.isWatchable else { return .failure("this request can't be watched") }
        let deadline = ContinuousClock.now + watch.maxWait
        while true {
            await waitForUpdate(until: deadline)
            let reply = await control.execute(request, as: caller)
            let isNew = WatchRequest.digest(of: reply.lineOrError) != watch.seen
            if isNew || !reply.ok || ContinuousClock.now >= deadline { return reply }
        }
    }

    /// Ignores earlier updates, because a status request causes one itself.
    private func waitForUpdate(until deadline: ContinuousClock.Instant) async {
        let count = updateCount.value
        try? await Task.sleep(until: min(.now + Self.minInterval, deadline))
        await withTaskGroup(of: Void.self) { group in
            group.addTask { _ = await updateCount.values().first { $0 != count } }
            group.addTask { try? await Task.sleep(until: deadline) }
            await group.next()
            group.cancelAll()
        }
    }
}
