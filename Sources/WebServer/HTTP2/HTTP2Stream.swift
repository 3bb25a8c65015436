/// One request and its response, for as long as a side has something to say.
struct HTTP2Stream {
    let id: HTTP2StreamID
    /// How much more the client may send of the request's body. It's below zero if the client sent before it knew the limit.
    var inWindow: Int
    /// How much more it takes of the response's. It can be below zero (RFC 9113 §6.9.2).
    var outWindow: Int
    /// How long the client says the body is.
    var promised: UInt64?
    var received: UInt64 = 0
    var hasRequest = false
    var hasResponse = false
    /// Whether its body has gone on for a while after the answer.
    var isUnwanted = false

    /// Whether more of its body is coming, and wanted.
    var expectsBody: Bool { !hasRequest && !hasResponse }
    /// How much of the body is missing, if the client has said how long it is.
    var remainingBytes: Int { promised.map { Int(clamping: $0 - min($0, received)) } ?? .max }
    /// How much of that the client may send now.
    var expectedBytes: Int { expectsBody ? max(0, min(inWindow, remainingBytes)) : 0 }

    /// Whether a body of this length can't be what was promised.
    func isWrong(_ length: UInt64, isAll: Bool) -> Bool {
        promised.map { isAll ? length != $0 : length > $0 } ?? false
    }
}

/// The last streams that have ended: a client may not know it yet, or it may be wrong.
struct HTTP2PastStreams {
    private static let most = 128

    private var past: [(id: HTTP2StreamID, wasReset: Bool)] = []
    private var oldest = 0

    /// `wasReset`: it was ended by this side, and the client may still be sending.
    mutating func note(_ id: HTTP2StreamID, wasReset: Bool) {
        guard past.count == Self.most else { return past.append((id, wasReset)) }
        past[oldest] = (id, wasReset)
        oldest = (oldest + 1) % Self.most
    }

    func contains(_ id: HTTP2StreamID) -> Bool { past.contains { $0.id == id } }

    func wasReset(_ id: HTTP2StreamID) -> Bool { past.contains { $0.id == id && $0.wasReset } }
}
