internal import NIOPosix

/// The thread for all sockets of this module. It starts with the first request.
///
/// NIO ends the process if it can't open the descriptors of a new event loop, so no request may create one.
enum OutsideThread {
    static let eventLoops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
}
