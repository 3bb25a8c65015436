internal import NIOCore
internal import Synchronization

/// One byte stream over a link, with credit-based flow control. A slow reader stalls only its own stream.
final class LinkStream: Sendable {
    /// The max number of bytes on their way in one direction. It allows 20 Mbit/s at a round trip of 50 ms.
    static let window = 128 << 10
    private static let maxFrameSize = 16 << 10

    private struct State {
        var sendCredit = LinkStream.window
        var receiveCredit = LinkStream.window
        /// The bytes that have arrived and wait for the socket.
        var received: [UInt8] = []
        var isAccepted = false
        var isClosed = false
    }

    private let state = Mutex(State())
    /// Sends a frame of this stream to the other home. Waits while the link is congested.
    let send: @Sendable (StreamFrame.Content) async -> Void
    private let answered = AsyncStream.makeStream(of: Void.self)
    private let creditChanges = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let arrivals = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(send: @escaping @Sendable (StreamFrame.Content) async -> Void) { self.send = send }

    /// Handles a frame from the other home, without waiting. Data beyond the credit ends the stream.
    func receive(_ content: StreamFrame.Content) {
        let isClosed = state.withLock { state in
            switch content {
            case .accept: state.isAccepted = true
            case .data(let bytes) where bytes.count <= state.receiveCredit && !state.isClosed:
                state.receiveCredit -= bytes.count
                state.received += bytes
            case .credit(let count): state.sendCredit = min(Self.window, state.sendCredit + Int(count))
            case .open, .data, .close: state.isClosed = true
            }
            return state.isClosed
        }
        answered.continuation.finish()
        creditChanges.continuation.yield()
        arrivals.continuation.yield()
        if isClosed { arrivals.continuation.finish() }
    }

    /// Waits for the answer to `open`, or until the task is cancelled. Returns whether the stream was accepted.
    func waitUntilAnswered() async -> Bool {
        for await _ in answered.stream {}
        return state.withLock { $0.isAccepted }
    }

    /// Relays bytes between the stream and a socket until either ends, then closes the socket.
    func relay(_ socket: NIOAsyncChannel<ByteBuffer, ByteBuffer>) async {
        try? await socket.executeThenClose { inbound, _ in
            await withTaskGroup(of: Void.self) { group in
                group.addTask { try? await self.sendAll(from: inbound) }
                group.addTask { await self.writeAll(to: socket.channel) }
                await group.next()
                group.cancelAll()
                // Ends a write that is waiting.
                socket.channel.close(promise: nil)
            }
        }
    }

    private func sendAll(from inbound: NIOAsyncChannelInboundStream<ByteBuffer>) async throws {
        var changes = creditChanges.stream.makeAsyncIterator()
        for try await var buffer in inbound {
            while buffer.readableBytes > 0 {
                let count = takeCredit(atMost: min(buffer.readableBytes, Self.maxFrameSize))
                if count > 0, let bytes = buffer.readBytes(length: count) {
                    await send(.data(bytes))
                } else if await changes.next() == nil {
                    return
                }
            }
        }
    }

    private func takeCredit(atMost wanted: Int) -> Int {
        state.withLock { state in
            let count = min(wanted, state.sendCredit)
            state.sendCredit -= count
            return count
        }
    }

    /// Writes what arrives, and grants credit for what the socket has taken.
    private func writeAll(to channel: any Channel) async {
        var written = 0
        for await _ in arrivals.stream {
            let bytes = state.withLock { state in
                defer { state.received = [] }
                return state.received
            }
            guard !bytes.isEmpty else { continue }
            // After a failed write, the socket may still have a response to read.
            try? await channel.writeAndFlush(ByteBuffer(bytes: bytes)).get()
            written += bytes.count
            guard written >= Self.window / 4 else { continue }
            state.withLock { [written] in $0.receiveCredit += written }
            await send(.credit(UInt32(written)))
            written = 0
        }
    }
}
