internal import Synchronization

/// The messages that one stream hasn't sent yet. Its size is bounded, however slow the client is.
final class StreamBuffer: Sendable {
    /// The max number of messages. A state topic has at most one.
    static let maxMessages = 256

    private struct State {
        var messages: [(topic: String, bytes: [UInt8])] = []
        var hasOverflowed = false
    }

    private let state = Mutex(State())
    private let signal = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// Has an element after each `add` or `wake`.
    var wakeUps: AsyncStream<Void> { signal.stream }

    func wake() { signal.continuation.yield() }

    func add(_ message: [UInt8], of topic: StreamTopic) {
        state.withLock { state in
            if topic.isState { state.messages.removeAll { $0.topic == topic.name } }
            if state.messages.count < Self.maxMessages {
                state.messages.append((topic.name, message))
            } else {
                state.hasOverflowed = true
            }
        }
        wake()
    }

    /// Removes and returns all messages; nil if one was lost.
    func take() -> [UInt8]? {
        state.withLock { state in
            defer { state.messages = [] }
            return state.hasOverflowed ? nil : state.messages.flatMap(\.bytes)
        }
    }
}
