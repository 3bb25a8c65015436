internal import Glibc
package import NIOCore

/// Queries the kernel's send and receive queues of a connection.
package enum SocketQueues {
    /// Whether the kernel still holds output that the client hasn't acknowledged.
    package static func hasUnacknowledgedOutput(_ channel: any Channel) -> Bool {
        queuedBytes(TIOCOUTQ, of: channel) > 0
    }

    /// Whether the kernel has received bytes that the event loop hasn't read yet. Closing then resets the connection.
    package static func hasUnreadInput(_ channel: any Channel) -> Bool { queuedBytes(FIONREAD, of: channel) > 0 }

    private static func queuedBytes(_ request: CInt, of channel: any Channel) -> CInt {
        guard channel.isActive else { return 0 }
        let queued = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(
            of: NIOBSDSocket.Handle.self
        ) { socket -> CInt in
            var bytes: CInt = 0
            return ioctl(socket, UInt(request), &bytes) == 0 ? bytes : 0
        }
        return queued ?? 0
    }
}
