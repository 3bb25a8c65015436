import ControlAPI
import FeatureKit
import Testing

@testable import BrambleDaemon

struct ReplyWatcherTests {
    private let watcher = ReplyWatcher(control: InProcessControl(), updateCount: LatestValue(0))
    private let callCount = LatestValue(0)
    private let old = ControlReply.success("old")

    /// Checks the caller as the router does, and answers with the old reply until the call with this number.
    private func serve(changingAt number: Int = .max) {
        watcher.control.setHandler { [callCount, old] call in
            callCount.update { $0 += 1 }
            let reply = callCount.value < number ? old : .success("new")
            call.respond(call.request.refusal(of: call.caller).map(ControlReply.failure) ?? reply)
        }
    }

    private func watch(_ request: some ControlOperation, for wait: Duration, as caller: Caller = .root) async throws
        -> ControlReply
    {
        let watch = try WatchRequest(request.line, seen: WatchRequest.digest(of: old.line), maxWait: wait)
        return await watcher.reply(to: try watch.validated(), from: caller)
    }

    @Test("an update of the state ends the wait with the changed reply")
    func change() async throws {
        serve(changingAt: 1)
        let updates = Task { [watcher] in
            while await sleepUnlessCancelled(.milliseconds(10)) { watcher.updateCount.update { $0 += 1 } }
        }
        defer { updates.cancel() }
        let reply = try await watch(GetStatus(), for: .seconds(1))
        #expect(reply.message == "new")
        #expect(callCount.value == 1)
    }

    @Test("without an update, the request is executed once, at the end of the wait")
    func timeout() async throws {
        serve()
        let start = ContinuousClock.now
        let reply = try await watch(GetStatus(), for: .milliseconds(300))
        #expect(reply == old)
        #expect(start.duration(to: .now) >= .milliseconds(300))
        #expect(callCount.value == 1)
    }

    @Test("updates that leave the reply as it is don't end the wait, and cause five attempts a second at most")
    func unrelatedUpdates() async throws {
        serve()
        let updates = Task { [watcher] in
            while await sleepUnlessCancelled(.milliseconds(10)) { watcher.updateCount.update { $0 += 1 } }
        }
        defer { updates.cancel() }
        let start = ContinuousClock.now
        let reply = try await watch(GetStatus(), for: .milliseconds(300))
        #expect(reply == old)
        #expect(start.duration(to: .now) >= .milliseconds(300))
        #expect(callCount.value <= 4)
    }

    @Test("the wait is between zero and a second")
    func limits() {
        #expect(WatchRequest("", seen: 0, maxWait: .seconds(60)).maxWait == .seconds(1))
        #expect(WatchRequest("", seen: 0, maxWait: .seconds(-1)).maxWait == .zero)
    }

    @Test("a write or another watch is refused, and isn't executed")
    func write() async throws {
        serve()
        let inner = try WatchRequest(GetStatus().line, seen: 0, maxWait: .zero)
        let requests: [any ControlOperation] = [DrainNode(), inner]
        for request in requests {
            let reply = try await watch(request, for: .zero)
            #expect(reply.error == "this request can't be watched")
        }
        #expect(callCount.value == 0)
    }

    @Test("the request has the rights of the watch's caller")
    func caller() async throws {
        serve()
        let reply = try await watch(GetStatus(), for: .zero, as: .home)
        #expect(!reply.ok)
        #expect(reply.error == GetStatus().refusal(of: .home))
    }

    @Test("a watch ends when the control socket has closed")
    func shutdown() async throws {
        let reply = try await watch(GetStatus(), for: .zero)
        #expect(reply == .unavailable)
    }
}
