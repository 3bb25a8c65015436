import LinuxPlatform

/// A fake daemon with one fixed response.
enum FakeDaemon {
    /// Listens at `path` on a new thread, and answers one request with these lines. The thread's value is the request.
    static func serveOnce(at path: String, answering lines: [String]) throws -> NamedThread<String?> {
        let server = SingleThreadServer(listener: try UnixListener(path: path))
        return try NamedThread(name: "daemon") { server.serveOne(lines) }
    }

    /// Answers one request with each of these lines. The thread's value is the requests.
    static func serveInTurn(_ lines: [String], at path: String) throws -> NamedThread<[String]> {
        let server = SingleThreadServer(listener: try UnixListener(path: path))
        return try NamedThread(name: "daemon") { lines.compactMap { server.serveOne([$0]) } }
    }

    /// Answers every request at `path` with this line while `body` runs, for commands that poll.
    static func serveRepeatedly<Value>(_ line: String, at path: String, during body: () throws -> Value) async throws
        -> Value
    {
        let server = SingleThreadServer(listener: try UnixListener(path: path))
        let stopRequest = "stop"
        let daemon = try NamedThread<Void>(name: "daemon") {
            while let request = server.serveOne([line]), request != stopRequest {}
        }
        let result = Result { try body() }
        let client = try UnixClient(path: path)
        try client.send(line: stopRequest)
        _ = try client.receiveLine()
        await daemon.value()
        return try result.get()
    }
}

/// Owns a listener that only the daemon thread uses.
private final class SingleThreadServer: @unchecked Sendable {  // proof: only the daemon's thread uses it
    private let listener: UnixListener

    init(listener: UnixListener) { self.listener = listener }

    /// Accepts one connection, sends `lines`, and returns the request; nil if none could be read.
    func serveOne(_ lines: [String]) -> String? {
        guard let poller = try? Poller() else { return nil }
        try? poller.add(listener.descriptor, token: .init(1))
        while true {
            _ = try? poller.wait(until: nil)
            guard let connection = try? listener.accept() else { continue }
            try? poller.remove(listener.descriptor)
            try? poller.add(connection.descriptor, token: .init(2))
            _ = try? poller.wait(until: nil)
            let request = try? connection.receive().lines.first
            for line in lines { try? connection.send(line + "\n") }
            try? poller.remove(connection.descriptor)
            return request
        }
    }
}
