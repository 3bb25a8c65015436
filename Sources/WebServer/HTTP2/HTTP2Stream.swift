/// One request and its response, for as long as a side has something to say.
struct HTTP2Stream {
    let id: HTTP2StreamID
    /// How much more the client may send of the request's body. It's below zero if the client sent before it knew the limit.
    var receiveWindow: Int
    /// How much more it takes of the response's. It can be below zero (RFC 9113 §6.9.2).
    var sendWindow: Int
    /// How long the client says the body is.
    var contentLength: UInt64?
    var receivedBytes: UInt64 = 0
    var isRequestComplete = false
    var isResponseComplete = false
    /// Whether its body has gone on for a while after the answer.
    var isLingering = false

    /// Whether more of its body is coming, and wanted.
    var expectsBody: Bool { !isRequestComplete && !isResponseComplete }
    /// How much of the body is missing, if the client has said how long it is.
    var remainingBytes: Int { contentLength.map { Int(clamping: $0 - min($0, receivedBytes)) } ?? .max }
    /// How much of that the client may send now.
    var expectedBytes: Int { expectsBody ? max(0, min(receiveWindow, remainingBytes)) : 0 }

    /// Whether a body of this length can't be what was promised.
    func violatesContentLength(_ length: UInt64, isComplete: Bool) -> Bool {
        contentLength.map { isComplete ? length != $0 : length > $0 } ?? false
    }
}

/// The last streams that have ended: a client may not know it yet, or it may be wrong.
struct HTTP2ClosedStreams {
    private static let capacity = 128

    private var entries: [(id: HTTP2StreamID, wasReset: Bool)] = []
    private var oldestIndex = 0

    /// `wasReset`: it was ended by this side, and the client may still be sending.
    mutating func record(_ id: HTTP2StreamID, wasReset: Bool) {
        guard entries.count == Self.capacity else { return entries.append((id, wasReset)) }
        entries[oldestIndex] = (id, wasReset)
        oldestIndex = (oldestIndex + 1) % Self.capacity
    }

    func contains(_ id: HTTP2StreamID) -> Bool { entries.contains { $0.id == id } }

    func wasReset(_ id: HTTP2StreamID) -> Bool { entries.contains { $0.id == id && $0.wasReset } }
}
