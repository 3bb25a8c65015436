internal import Glibc
internal import Logging
internal import NIOCore
internal import Synchronization

/// What happens when the system has no descriptor left for a new connection: it is told once, and connections on which nothing
/// happens end, so that there is room for new ones and for the rest of the node.
final class DescriptorExhaustionMonitor: Sendable {
    /// When a connection could last not be accepted; nil if that is over.
    private let lastFailure = Mutex<NIODeadline?>(nil)
    /// Only after so much time without another one it is over.
    private static let recoveryDelay = TimeAmount.seconds(10)
    private let logger: Logger
    private let closeIdleConnections: @Sendable () -> Void

    /// `closeIdleConnections` ends idle connections.
    init(logger: Logger, closeIdleConnections: @escaping @Sendable () -> Void) {
        (self.logger, self.closeIdleConnections) = (logger, closeIdleConnections)
    }

    /// A connection could not be accepted. It waits in the system's queue, and is tried again after a second.
    func recordAcceptFailure() {
        closeIdleConnections()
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

    /// One could.
    func recordAcceptSuccess() {
        let isOver = lastFailure.withLock { last in
            guard let since = last, .now() - since > Self.recoveryDelay else { return false }
            last = nil
            return true
        }
        guard isOver else { return }
        logger.notice("New HTTP connections are accepted again.")
    }
}

/// Looks at what a listening socket brings.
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
            exhaustionMonitor.recordAcceptFailure()
        }
        context.fireErrorCaught(error)
    }
}
