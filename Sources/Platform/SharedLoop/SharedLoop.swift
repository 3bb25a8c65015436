package import NIOPosix

/// The event loop for the dashboard, the exchange between nodes, and requests to outside servers.
///
/// One is enough for a Pi's network bandwidth. NIO ends the process if it can't open the descriptors of a new event
/// loop, so no request may create one.
package enum SharedLoop {
    package static let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
}
