internal import NIOCore

/// The timeouts for client connections.
struct ConnectionTimeouts: Sendable {
    /// The time allowed for a request's head and a small body, from the first byte or from the accept.
    var head = TimeAmount.seconds(10)
    /// The time allowed between the end of one request and the start of the next.
    var idle = TimeAmount.seconds(60)
    /// The time allowed for the client to read the next ``WriteProgress/minBytes`` of a response.
    var write = TimeAmount.seconds(30)
    /// The time allowed between two reads of an upload.
    var upload = TimeAmount.seconds(60)
    /// The time allowed for the client to close after the last response.
    var linger = TimeAmount.seconds(2)
    /// How long a connection that hasn't sent anything yet stays open during a drain or shutdown.
    var unusedWhileClosing = TimeAmount.seconds(1)

    /// The sweep interval during a drain or shutdown. It is short so that the end of the last request is noticed
    /// quickly.
    static let sweepIntervalWhileClosing = TimeAmount.milliseconds(50)

    /// How often timeouts are checked, and therefore how late one can fire.
    var sweepInterval: TimeAmount {
        let shortest = min(head, idle, write, upload, linger)
        return max(.milliseconds(20), min(.seconds(1), .nanoseconds(shortest.nanoseconds / 4)))
    }
}

/// Tracks how fast a client reads its responses, to tell a slow reader from a stalled one.
struct WriteProgress {
    /// The number of bytes a client must read within the write timeout, if that many are buffered.
    static let minBytes = 4 << 10

    /// The bytes sent at the last checkpoint, how many more must be sent to reach the next, and the checkpoint's time.
    private var checkpoint: (sentBytes: UInt64, requiredBytes: UInt64, since: NIODeadline)?

    /// When the client last made enough progress; nil if nothing is buffered.
    var stalledSince: NIODeadline? { checkpoint?.since }

    /// Records the progress, and returns true if the client has read neither ``minBytes`` nor everything buffered
    /// within `timeout`.
    ///
    /// `written` is the total written to the channel, and `buffered` is the part of it that is still unsent.
    mutating func checkForStall(buffered: Int, written: UInt64, now: NIODeadline, timeout: TimeAmount) -> Bool {
        guard buffered > 0 else {
            checkpoint = nil
            return false
        }
        let sent = written - min(written, UInt64(buffered))
        if let checkpoint, sent < checkpoint.sentBytes + checkpoint.requiredBytes {
            return now - checkpoint.since > timeout
        }
        checkpoint = (sent, UInt64(min(buffered, Self.minBytes)), now)
        return false
    }
}
