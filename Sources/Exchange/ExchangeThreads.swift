internal import NIOCore
internal import NIOPosix

/// The threads of all exchanges of the process, which are there as long as it is. Few: a Pi has other things to do.
enum ExchangeThreads {
    /// One event loop is enough for what a Pi's network gives.
    static let network = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    private static let disk: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 2)
        pool.start()
        return pool
    }()

    /// Works on the disk, which may block for long, apart from the event loop. It runs to its end also when the task is
    /// cancelled meanwhile.
    static func runBlocking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await disk.runIfActive(eventLoop: network.next(), work).get()
    }
}
