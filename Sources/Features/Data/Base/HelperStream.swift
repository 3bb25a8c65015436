internal import Glibc
internal import LinuxPlatform
internal import Settings

/// The commands of `data/helper` whose input or output has any length. Each blocks a thread of its own.
enum HelperStream {
    typealias Sink = (ArraySlice<UInt8>) async throws -> Void

    /// The size of the last line after binary output.
    private static let trailerSize = 512

    /// Passes a command's output to `sink`. Returns why it is incomplete, as a clause. Only throws what `sink` throws, or
    /// on cancellation.
    static func read(_ command: String, to sink: Sink) async throws -> String? {
        try await run(command) { helper in
            var tail: [UInt8] = []
            while let bytes = try? helper?.receive() {
                tail += bytes
                guard tail.count > trailerSize else { continue }
                try await sink(tail.dropLast(trailerSize))
                tail = tail.suffix(trailerSize)
            }
            try Task.checkCancellation()
            return problem(in: String(decoding: tail, as: UTF8.self), of: helper)
        }
    }

    /// The same for a file of the daemon's.
    static func read(file path: String, to sink: Sink) async throws -> String? {
        try await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) {
            let file = open(path, O_RDONLY | O_CLOEXEC)
            defer { close(file) }
            var buffer = [UInt8](repeating: 0, count: 64 << 10)
            while true {
                let count = Glibc.read(file, &buffer, buffer.count)
                guard count > 0 else { return count == 0 ? nil : "a stored file can't be read" }
                try await sink(buffer[..<count])
            }
        }
    }

    /// Gives a command what `produce` writes, and returns the first 8 KB of its output as lines.
    ///
    /// `produce` returns why the input is incomplete. That is the failure then, unless the helper has failed first.
    @discardableResult
    static func write(_ command: String, _ produce: (Sink) async throws -> String?) async throws(DataFailure)
        -> [String]
    {
        struct Closed: Error {}
        do {
            return try await run(command) { helper in
                var reason: String?
                do {
                    reason = try await produce { guard (try? helper?.send($0)) == true else { throw Closed() } }
                } catch is Closed {}
                helper?.closeInput()
                var bytes: [UInt8] = []
                while bytes.count < 8192, let more = try? helper?.receive() { bytes += more }
                let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
                if let reason { throw DataFailure(reason: reason, isFromSource: true) }
                if let reason = problem(in: lines.last ?? "", of: helper) { throw DataFailure(reason: reason) }
                return lines.dropLast()
            }
        } catch {
            throw error as? DataFailure ?? DataFailure(reason: "it was interrupted")
        }
    }

    private static func run<Value: Sendable>(_ command: String, _ body: (HelperConnection?) async throws -> Value)
        async throws -> Value
    {
        let helper = try? HelperConnection(path: DataHelper.path ?? "")
        _ = try? helper?.send(Array("\(command)\n".utf8)[...])
        return try await withTaskCancellationHandler {
            try await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) { try await body(helper) }
        } onCancel: {
            helper?.close()
        }
    }

    private static func problem(in line: String, of helper: HelperConnection?) -> String? {
        guard helper != nil else {
            return "Bramble's helper doesn't answer. `systemctl status \(DataHelper.unit)` may show why"
        }
        let text = line.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return text == "ok"
            ? nil : text.hasPrefix("error ") ? TerminalText.escape(String(text.dropFirst(6))) : "it was interrupted"
    }
}
