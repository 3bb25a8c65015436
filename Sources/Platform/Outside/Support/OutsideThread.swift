package import NIOPosix

/// The thread for all sockets to outside servers. It starts with the first request.
///
/// NIO ends the process if it can't open the descriptors of a new event loop, so no request may create one.
package enum OutsideThread {
    package static let eventLoops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
}
