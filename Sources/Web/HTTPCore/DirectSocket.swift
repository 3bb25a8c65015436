internal import Glibc
package import NIOCore

/// Writes to a channel's socket without going through its pipeline and write queue, which cost a tenth of a small request.
///
/// Use it only if no handler transforms the output. It sends what the kernel takes at once. The caller passes the rest to
/// the channel, which waits for the socket and reports errors, and calls ``recordChannelWrite()``.
package struct DirectSocket {
    private let channel: any Channel
    private let descriptor: CInt
    /// Whether the channel may have output queued, which must be sent first.
    private var mayHaveQueuedOutput = false

    /// Nil if the channel isn't a socket.
    package init?(_ channel: any Channel) {
        // `withUnsafeTransportIfAvailable` casts to a parameterized protocol, which the runtime resolves anew each time.
        func descriptor(of core: some NIOTransportAccessibleChannelCore) -> CInt? {
            try? core.withUnsafeTransport { $0 as? CInt }
        }
        guard let core = channel as? any NIOTransportAccessibleChannelCore, let descriptor = descriptor(of: core) else {
            return nil
        }
        (self.channel, self.descriptor) = (channel, descriptor)
    }

    /// Records that something was written through the channel.
    package mutating func recordChannelWrite() { mayHaveQueuedOutput = true }

    /// Whether a direct write keeps the order. The descriptor of an inactive channel may belong to another one by now.
    private mutating func isUsable() -> Bool {
        guard channel.isActive else { return false }
        if mayHaveQueuedOutput {
            mayHaveQueuedOutput = (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) != 0
        }
        return !mayHaveQueuedOutput
    }

    /// Sends as much as possible of `first` and then `second`, and returns the number of bytes. With `hasMore`, the kernel
    /// holds a partial packet back for the next write.
    package mutating func send(_ first: ByteBuffer, _ second: ByteBuffer? = nil, hasMore: Bool = false) -> Int {
        guard isUsable() else { return 0 }
        let (descriptor, flags) = (descriptor, Int32(MSG_NOSIGNAL) | (hasMore ? Int32(MSG_MORE) : 0))
        let count = first.withUnsafeReadableBytes { first in
            guard let second else { return Glibc.send(descriptor, first.baseAddress, first.count, flags) }
            return second.withUnsafeReadableBytes { second in
                withUnsafeTemporaryAllocation(of: iovec.self, capacity: 2) { vectors in
                    vectors[0] = iovec(iov_base: .init(mutating: first.baseAddress), iov_len: first.count)
                    vectors[1] = iovec(iov_base: .init(mutating: second.baseAddress), iov_len: second.count)
                    var message = msghdr()
                    (message.msg_iov, message.msg_iovlen) = (vectors.baseAddress, 2)
                    return sendmsg(descriptor, &message, flags)
                }
            }
        }
        return max(0, count)
    }

    /// Shuts down the sending side. Output that the kernel holds back goes out in one packet with the FIN.
    ///
    /// Closing would do that too, but discards the output if there is unread input.
    package func shutDown() { _ = shutdown(descriptor, Int32(SHUT_WR)) }

    /// Sends as much as possible of `head` and then a range of a file, which the kernel doesn't copy. Returns the number of
    /// bytes.
    package mutating func send(_ head: ByteBuffer, file: CInt, _ range: Range<Int>) -> Int {
        let count = send(head, hasMore: !range.isEmpty)
        guard count == head.readableBytes, !range.isEmpty, isUsable() else { return count }
        var offset = off_t(range.lowerBound)
        // There is no MSG_NOSIGNAL here, but NIO has the process ignore SIGPIPE.
        return count + max(0, sendfile(descriptor, file, &offset, range.count))
    }
}
