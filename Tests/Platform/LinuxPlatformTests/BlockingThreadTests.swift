import LinuxPlatform
import Testing

@Suite("Async code on a thread of its own")
struct BlockingThreadTests {
    private struct Failure: Error {}

    private func threadName() -> String {
        String(decoding: (try? WholeFile.read("/proc/thread-self/comm", limit: 100)) ?? [], as: UTF8.self)
    }

    @Test("the body stays on its thread across suspensions and nested runs, and the caller leaves it")
    func staysOnThread() async throws {
        let names = try await BlockingThread.run(name: "outer") {
            var names = [threadName()]
            try await Task.sleep(for: .milliseconds(1))
            names.append(threadName())
            names.append(try await BlockingThread.run(name: "inner") { threadName() })
            return names + [threadName()]
        }
        #expect(names == ["outer\n", "outer\n", "inner\n", "outer\n"])
        #expect(threadName() != "outer\n")
    }

    @Test("the body's error reaches the caller")
    func throwing() async {
        await #expect(throws: Failure.self) { try await BlockingThread.run(name: "failing") { throw Failure() } }
    }
}
