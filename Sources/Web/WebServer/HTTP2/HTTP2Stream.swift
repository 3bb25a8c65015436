/// The state of an open or half-closed HTTP/2 stream.
struct HTTP2Stream {
    let id: HTTP2StreamID
    /// The flow control window for the request body. Negative if the client sent data before it had our settings.
    var receiveWindow: Int
    /// The flow control window for the response body. It can be negative (RFC 9113 §6.9.2).
    var sendWindow: Int
    /// The request's `Content-Length`, if it has one.
    var contentLength: UInt64?
    var receivedBytes: UInt64 = 0
    var isRequestComplete = false
    var isResponseComplete = false
    /// Whether the request body is still arriving some time after the response was completed.
    var isLingering = false

    /// Whether more of the request body is expected and still needed.
    var expectsBody: Bool { !isRequestComplete && !isResponseComplete }
    /// The request body bytes still to come; `Int.max` if the length is unknown.
    var remainingBytes: Int { contentLength.map { Int(clamping: $0 - min($0, receivedBytes)) } ?? .max }
    /// The request body bytes that the receive window allows the client to send now.
    var receivableBytes: Int { expectsBody ? max(0, min(receiveWindow, remainingBytes)) : 0 }

    /// Whether a body of `length` bytes, partial or complete, contradicts `Content-Length`.
    func violatesContentLength(_ length: UInt64, isComplete: Bool) -> Bool {
        contentLength.map { isComplete ? length != $0 : length > $0 } ?? false
    }
}

/// A ring buffer of recently closed streams, to tell frames that were still in flight from protocol errors.
struct HTTP2ClosedStreams {
    private static let capacity = 128

    private var entries: [(id: HTTP2StreamID, wasReset: Bool)] = []
    private var oldestIndex = 0

    /// Records a closed stream. `wasReset` means that this server reset it, so the client may still be sending.
    mutating func record(_ id: HTTP2StreamID, wasReset: Bool) {
        guard entries.count == Self.capacity else { return entries.append((id, wasReset)) }
        entries[oldestIndex] = (id, wasReset)
        oldestIndex = (oldestIndex + 1) % Self.capacity
    }

    func contains(_ id: HTTP2StreamID) -> Bool { entries.contains { $0.id == id } }

    func wasReset(_ id: HTTP2StreamID) -> Bool { entries.contains { $0.id == id && $0.wasReset } }
}
