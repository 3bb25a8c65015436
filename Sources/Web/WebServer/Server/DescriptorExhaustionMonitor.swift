internal import Glibc
internal import Logging
internal import NIOCore
internal import Synchronization

/// Reacts when `accept` runs out of file descriptors: logs once, and closes idle connections to free descriptors for
/// new clients and the rest of the node.
final class DescriptorExhaustionMonitor: Sendable {
    /// When `accept` last failed; nil after recovery.
    private let lastFailure = Mutex<NIODeadline?>(nil)
    /// How long `accept` must not fail before the exhaustion counts as over.
    private static let recoveryDelay = TimeAmount.seconds(10)
    /// NIO's `accept` backoff of one second, plus time to answer the connections that the retry accepts.
    private static let secondCloseDelay = TimeAmount.seconds(3)
    private let logger: Logger
    private let closeIdleConnections: @Sendable () -> Void

    init(logger: Logger, closeIdleConnections: @escaping @Sendable () -> Void) {
        (self.logger, self.closeIdleConnections) = (logger, closeIdleConnections)
    }

    /// Records a failed `accept`. The connection stays in the kernel's backlog, and is retried after a second.
    func recordAcceptFailure(on eventLoop: any EventLoop) {
        closeIdleConnections()
        // The retry can take the last descriptor without failing. Its connections would then block the rest of the
        // node until their idle timeout.
        eventLoop.scheduleTask(in: Self.secondCloseDelay, closeIdleConnections)
        let isAlreadyLogged = lastFailure.withLock { last in
            defer { last = .now() }
            return last != nil
        }
        guard !isAlreadyLogged else { return }
        logger.warning(
            """
            The system doesn't allow more open files, so new visitors have to wait. Idle connections end to make room. If this \
            happens often, raise LimitNOFILE or lower max_connections under [http].
            """)
    }

    /// Records a successful `accept`, and logs the recovery once ``recoveryDelay`` has passed.
    func recordAcceptSuccess() {
        let hasRecovered = lastFailure.withLock { last in
            guard let since = last, .now() - since > Self.recoveryDelay else { return false }
            last = nil
            return true
        }
        guard hasRecovered else { return }
        logger.notice("New HTTP connections are accepted again.")
    }
}

/// Reports the outcome of each `accept` on a listening channel to a ``DescriptorExhaustionMonitor``.
final class AcceptErrorHandler: ChannelInboundHandler {
    typealias InboundIn = any Channel

    private let exhaustionMonitor: DescriptorExhaustionMonitor

    init(_ exhaustionMonitor: DescriptorExhaustionMonitor) { self.exhaustionMonitor = exhaustionMonitor }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        exhaustionMonitor.recordAcceptSuccess()
        context.fireChannelRead(data)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let error = error as? IOError, [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(error.errnoCode) {
            exhaustionMonitor.recordAcceptFailure(on: context.eventLoop)
        }
        context.fireErrorCaught(error)
    }
}
