import Foundation
import Glibc
import Synchronization
import Testing
import Wire

@testable import LinuxPlatform

@Suite("Workers", .timeLimit(.minutes(1)))
struct WorkerTests {
    @Test("a step runs at the start, at its deadline, and while the descriptor is readable")
    func steps() async throws {
        let wakeUp = try EventFD()
        let (steps, continuation) = AsyncStream.makeStream(of: (at: Instant, isSignalled: Bool).self)
        let deadline = MonotonicClock.now().advanced(by: .milliseconds(50))
        var count = 0
        let worker = try Worker(name: "test", watching: wakeUp.descriptor) {
            count += 1
            // The third step leaves the descriptor readable.
            continuation.yield((MonotonicClock.now(), count != 3 && wakeUp.clear()))
            return count == 4 ? .stop : .wait(until: count == 1 ? deadline : nil)
        }
        var iterator = steps.makeAsyncIterator()
        #expect(await iterator.next()?.isSignalled == false)
        #expect(try #require(await iterator.next()).at >= deadline)
        try await Task.sleep(for: .milliseconds(50))
        let signalledAt = MonotonicClock.now()
        wakeUp.signal()
        #expect(try #require(await iterator.next()).at >= signalledAt)
        #expect(await iterator.next()?.isSignalled == true)
        await worker.exited()
    }

    @Test("steps that block delay no other worker")
    func blocking() async throws {
        let (never, release) = (try EventFD(), try EventFD())
        let (started, continuation) = AsyncStream.makeStream(of: Void.self)
        let workers = try (0..<20).map { _ in
            try Worker(name: "test", watching: never.descriptor) {
                continuation.yield()
                _ = release.wait(until: Instant(nanoseconds: .max))
                return .stop
            }
        }
        for await _ in started.prefix(workers.count) {}
        release.signal()
        for worker in workers { await worker.exited() }
        withExtendedLifetime(never) {}
    }

    @Test("a stopped worker has released its step")
    func release() async throws {
        final class Captured: Sendable {}
        let never = try EventFD()
        weak var reference: Captured?
        func start() throws -> Worker {
            let captured = Captured()
            reference = captured
            return try Worker(name: "test", watching: never.descriptor) { withExtendedLifetime(captured) { .stop } }
        }
        try await start().exited()
        #expect(reference == nil)
        withExtendedLifetime(never) {}
    }

    @Test("the stack doesn't grow from step to step")
    func stackDepth() async throws {
        let never = try EventFD()
        let (depths, continuation) = AsyncStream.makeStream(of: Int.self)
        var count = 0
        try Worker(name: "test", watching: never.descriptor) {
            count += 1
            continuation.yield(Thread.callStackReturnAddresses.count)
            return count == 10 ? .stop : .wait(until: .zero)
        }
        #expect(await depths.prefix(10).reduce(into: Set<Int>()) { $0.insert($1) }.count == 1)
        withExtendedLifetime(never) {}
    }

    @Test("only a background worker's steps have the lowest priority")
    func priority() async throws {
        let never = try EventFD()
        @Sendable func nice() -> Int32 { getpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0) }
        for isBackground in [true, false, true, false] {
            let (values, continuation) = AsyncStream.makeStream(of: Int32.self)
            try Worker(name: "test", watching: never.descriptor, isBackground: isBackground) {
                continuation.yield(nice())
                return .stop
            }
            #expect(await values.first { _ in true } == (isBackground ? 19 : nice()))
        }
        withExtendedLifetime(never) {}
    }
}
