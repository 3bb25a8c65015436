import Logging
import Synchronization
import Testing
import Wire

@testable import BrambleDaemon
@testable import FeatureKit

struct FeatureTests {
    private enum Storage: Feature { static let name = "storage" }
    private enum Lights: Feature { static let name = "lights" }

    private enum Database: Feature {
        static let name = "database"
        static var dependencies: [any Feature.Type] { [Storage.self] }
    }

    private struct Broken: Error {}

    private final class Runs: Sendable {
        let faults = Mutex<[[String]]>([])
    }

    @Test("a feature comes after those that it depends on, and otherwise keeps its place")
    func order() {
        let features = Features.ordered([Lights.self, Database.self, Storage.self])
        #expect(features.map { $0.name } == ["lights", "storage", "database"])
    }

    @Test("a job that throws is restarted, and is a fault until it has run for a while", .timeLimit(.minutes(2)))
    func restart() async {
        let (state, runs) = (DaemonState(), Runs())
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let supervisor = JobSupervisor(
            feature: "database", daemonState: state, logger: logger,
            backoff: Backoff(from: .milliseconds(1), to: .milliseconds(20)))
        await supervisor.run {
            let count = runs.faults.withLock {
                $0.append(state.snapshot.faults)
                return $0.count
            }
            if count == 1 { throw Broken() }
            while !state.snapshot.faults.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
        }
        #expect(runs.faults.withLock { $0.count } == 2 && state.snapshot.faults.isEmpty)
    }

    @Test("the fault names the feature, and ends when the job is stopped", .timeLimit(.minutes(2)))
    func fault() async throws {
        let state = DaemonState()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let supervisor = JobSupervisor(feature: "database", daemonState: state, logger: logger)
        let task = Task { await supervisor.run { throw Broken() } }
        while state.snapshot.faults.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
        #expect(state.snapshot.faults.map { $0.hasPrefix("The feature \"database\" has failed") } == [true])
        task.cancel()
        await task.value
        #expect(state.snapshot.faults.isEmpty)
    }
}
