internal import NIOPosix
internal import Synchronization

/// Runs password hashing on NIO's thread pool, one job at a time, so that it takes at most one core.
final class HashQueue: Sendable {
    /// The maximum number of jobs, including the running one.
    static let maxLength = 16

    /// The first job is running.
    private let jobs = Mutex<[@Sendable () -> Void]>([])

    /// Returns the result of blocking work; nil if the queue is full.
    func run<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value? {
        await withCheckedContinuation { (continuation: CheckedContinuation<Value?, Never>) in
            let waiting = jobs.withLock { jobs in
                let waiting = jobs.count
                if waiting < Self.maxLength { jobs.append { continuation.resume(returning: work()) } }
                return waiting
            }
            if waiting >= Self.maxLength { continuation.resume(returning: nil) }
            if waiting == 0 { NIOThreadPool.singleton.submit { _ in self.drain() } }
        }
    }

    private func drain() {
        var next = jobs.withLock { $0.first }
        while let job = next {
            job()
            next = jobs.withLock { jobs in
                jobs.removeFirst()
                return jobs.first
            }
        }
    }
}
