internal import LinuxPlatform
internal import Synchronization

/// Runs password hashing one job at a time, so that it takes at most one core.
final class HashQueue: Sendable {
    /// The maximum number of jobs, including the running one.
    static let maxLength = 16

    /// The first job is running, and its continuation has been resumed.
    private let jobs = Mutex<[CheckedContinuation<Bool, Never>]>([])

    /// Returns the result of blocking work; nil if the queue is full, or no thread can be started.
    func run<Value: Sendable>(_ work: () -> Value) async -> Value? {
        let isAdmitted = await withCheckedContinuation { (job: CheckedContinuation<Bool, Never>) in
            let ahead = jobs.withLock { jobs in
                let ahead = jobs.count
                if ahead < Self.maxLength { jobs.append(job) }
                return ahead
            }
            if ahead == 0 || ahead >= Self.maxLength { job.resume(returning: ahead == 0) }
        }
        guard isAdmitted else { return nil }
        let value: Value? = try? await BlockingThread.run(name: "bramble-hash", keepsCapabilities: true, work)
        let next = jobs.withLock { jobs in
            jobs.removeFirst()
            return jobs.first
        }
        next?.resume(returning: true)
        return value
    }
}
