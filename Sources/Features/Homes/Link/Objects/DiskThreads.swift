internal import NIOCore
internal import NIOPosix
public import Releases

/// The threads on which links read and write the object store. They start with the first transfer.
///
/// Transfers between the nodes have their own, so another home never delays a publish in this one.
public enum DiskThreads {
    private static let pool: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 3)
        pool.start()
        return pool
    }()

    /// Runs blocking work. It runs to completion even if the task is cancelled.
    public static func run<Value: Sendable>(_ work: @escaping @Sendable () throws(StoreError) -> Value)
        async throws(StoreError) -> Value
    {
        let result: Result<Value, StoreError> = await withCheckedContinuation { continuation in
            pool.submit { _ in continuation.resume(returning: Result(catching: work)) }
        }
        return try result.get()
    }
}
