internal import ControlAPI
internal import Synchronization

/// Runs the source of each topic while a stream has subscribed to it. Each value is encoded once for all streams.
final class StreamHub: Sendable {
    private struct Feed {
        /// Tells this run of the source from a cancelled one that hasn't returned yet.
        let run: Int
        let task: Task<Void, Never>
        var subscribers: [StreamBuffer] = []
        /// The last message of a state topic.
        var latest: [UInt8]?
    }

    private struct State {
        var feeds: [String: Feed] = [:]
        var runCount = 0
    }

    let topics: [StreamTopic]
    private let state = Mutex(State())

    init(_ topics: [StreamTopic]) { self.topics = topics }

    /// Encodes a server-sent event. JSON has no raw line breaks, so it fits into one `data` line.
    static func message(_ name: String, _ value: some Encodable) -> [UInt8]? {
        (try? JSONCoding.encode(value)).map { Array("event: \(name)\ndata: ".utf8) + $0 + Array("\n\n".utf8) }
    }

    /// Sends the topics' messages to `buffer` until `unsubscribe`.
    func subscribe(_ buffer: StreamBuffer, to topics: [StreamTopic]) {
        state.withLock { state in
            for topic in topics {
                state.runCount += 1
                var feed = state.feeds[topic.name] ?? start(topic, run: state.runCount)
                feed.subscribers.append(buffer)
                if let latest = feed.latest { buffer.add(latest, of: topic) }
                state.feeds[topic.name] = feed
            }
        }
    }

    /// Removes a stream, and cancels the sources that nobody else needs.
    func unsubscribe(_ buffer: StreamBuffer) {
        let unused = state.withLock { state in
            for name in Array(state.feeds.keys) { state.feeds[name]?.subscribers.removeAll { $0 === buffer } }
            let unused = state.feeds.filter { $0.value.subscribers.isEmpty }
            for name in unused.keys { state.feeds[name] = nil }
            return unused.values.map(\.task)
        }
        for task in unused { task.cancel() }
    }

    private func start(_ topic: StreamTopic, run: Int) -> Feed {
        Feed(run: run, task: Task { await topic.source { self.publish($0, of: topic, run: run) } })
    }

    private func publish(_ value: any Encodable & Sendable, of topic: StreamTopic, run: Int) {
        guard let message = Self.message(topic.name, value) else { return }
        state.withLock { state in
            guard let feed = state.feeds[topic.name], feed.run == run, feed.latest != message else { return }
            if topic.isState { state.feeds[topic.name]?.latest = message }
            for buffer in feed.subscribers { buffer.add(message, of: topic) }
        }
    }
}
