import FeatureKit
import Logging
import Registry
import ServiceLifecycle
import Synchronization
import Testing

@testable import BrambleDaemon

@Suite("The order of features")
struct JobRunnerTests {
    private final class Log: Sendable {
        let lines = Mutex<[String]>([])

        func add(_ line: String) { lines.withLock { $0.append(line) } }
    }

    private struct LoggingJob: Job {
        let name: String
        let log: Log

        func stop() async { log.add("\(name) finishes") }
    }

    @Test("a feature finishes its work and has ended before its dependency is told to stop", .timeLimit(.minutes(1)))
    func stopOrder() async throws {
        let (log, started) = (Log(), AsyncStream.makeStream(of: Void.self))
        let features = ["sources", "mirrors"].map { name in
            let entry = JobRunner.Entry(job: LoggingJob(name: name, log: log)) {
                started.continuation.yield()
                while await sleepUnlessCancelled(.seconds(60)) {}
                log.add("\(name) ends")
            }
            return [entry]
        }
        let services = ServiceGroup(services: [JobRunner(features: features)], logger: Logger(label: "test"))
        async let running: Void = services.run()
        for await _ in started.stream.prefix(2) {}
        await services.triggerGracefulShutdown()
        try await running
        #expect(log.lines.withLock { $0 } == ["mirrors finishes", "mirrors ends", "sources finishes", "sources ends"])
    }

    @Test("a name that an order doesn't list goes to its wildcard, or else to the end, and keeps its place there")
    func listOrder() {
        let names = ["new", "last", "newer", "first"]
        #expect((["first", "*", "last"] as ListOrder).sorted(names) { $0 } == ["first", "new", "newer", "last"])
        #expect((["first", "last"] as ListOrder).sorted(names) { $0 } == ["first", "last", "new", "newer"])
    }
}
