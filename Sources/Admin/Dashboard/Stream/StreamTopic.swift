public import ControlAPI

/// A named event of `GET /api/stream`.
///
/// Its source runs once for all open streams, and only while one of them has subscribed. It must return when its task
/// is cancelled. To add a topic, return it from `Job.topics`.
public struct StreamTopic: Sendable {
    /// Receives a source's values. It doesn't block.
    public typealias Sink<Value> = @Sendable (Value) -> Void

    let name: String
    let scope: Scope
    /// Whether a value replaces the one before it.
    let isState: Bool
    let type: any (Codable & Sendable).Type
    let source: @Sendable (@escaping Sink<any Encodable & Sendable>) async -> Void

    /// Declares a topic whose latest value is all that matters. A new stream gets it at once, a slow one skips values,
    /// and a value that equals the last one isn't sent. The source starts with the current value.
    public static func state<Value: Codable & Sendable>(
        _ name: String, scope: Scope, of type: Value.Type,
        source: @escaping @Sendable (@escaping Sink<Value>) async -> Void
    ) -> StreamTopic {
        StreamTopic(name: name, scope: scope, isState: true, type: type) { sink in await source { sink($0) } }
    }

    /// Declares a state topic whose value is read at an interval. Nothing is sent for nil.
    public static func polled<Value: Codable & Sendable>(
        _ name: String, scope: Scope, of type: Value.Type, every interval: Duration,
        read: @escaping @Sendable () async -> Value?
    ) -> StreamTopic {
        state(name, scope: scope, of: type) { send in
            repeat {
                if let value = await read() { send(value) }
            } while (try? await Task.sleep(for: interval)) != nil
        }
    }

    /// Declares a topic of which each value is sent, from the time that a stream opens. A stream that falls too far
    /// behind is closed.
    public static func events<Value: Codable & Sendable>(
        _ name: String, scope: Scope, of type: Value.Type,
        source: @escaping @Sendable (@escaping Sink<Value>) async -> Void
    ) -> StreamTopic {
        StreamTopic(name: name, scope: scope, isState: false, type: type) { sink in await source { sink($0) } }
    }
}
