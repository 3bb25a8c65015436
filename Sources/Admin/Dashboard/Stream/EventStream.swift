/// One response of `GET /api/stream`, in the format of server-sent events.
struct EventStream: Sendable {
    /// An unplugged node doesn't close its connections, so the page takes a silent stream for a dead one.
    static let keepAliveInterval = Duration.milliseconds(500)

    private let call: Call
    private let topics: [StreamTopic]

    /// Selects the topics that the query names, or all that the principal may see.
    ///
    /// Unknown and forbidden names are left out, so that a page also works with a node of another version.
    init(_ call: Call) throws(APIError) {
        let names = call.string("topics")?.split(separator: ",").map { String($0) }
        var topics: [StreamTopic] = []
        for topic in call.router.streams.topics where names?.contains(topic.name) ?? true {
            if try call.isAllowed(topic.scope) { topics.append(topic) }
        }
        (self.call, self.topics) = (call, topics)
    }

    /// Writes events until the client has gone, or the stream must end.
    func run(_ write: Reply.Writer) async throws {
        let buffer = StreamBuffer()
        call.router.streams.subscribe(buffer, to: topics)
        let timer = Task {
            repeat { buffer.wake() } while (try? await Task.sleep(for: Self.keepAliveInterval)) != nil
        }
        defer {
            timer.cancel()
            call.router.streams.unsubscribe(buffer)
        }
        for await _ in buffer.wakeUps {
            guard call.principal.map(call.backend.authenticator.isValid) == true else {
                return try await end(with: .signedOut, write)
            }
            guard !call.isClosing(), let messages = buffer.take() else {
                return try await end(with: .unavailable("The stream has ended. Connect again."), write)
            }
            try await write(messages.isEmpty ? Array(":\n\n".utf8) : messages)
        }
    }

    private func end(with error: APIError, _ write: Reply.Writer) async throws {
        if let message = StreamHub.message("end", ErrorBody(error)) { try await write(message) }
    }
}
