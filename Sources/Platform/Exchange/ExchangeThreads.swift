internal import NIOCore
internal import NIOPosix

/// The threads that all exchanges share for the life of the process. There are few, to leave a Pi's cores for other
/// work.
enum ExchangeThreads {
    /// One event loop is enough for a Pi's network bandwidth.
    static let network = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    private static let disk: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 2)
        pool.start()
        return pool
    }()

    /// Runs blocking disk work on the thread pool. The work runs to completion even if the task is cancelled.
    static func runBlocking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await disk.runIfActive(eventLoop: network.next(), work).get()
    }
}
