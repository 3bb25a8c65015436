internal import Backups
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Wire

/// Serves one `bramble backup create`: the file goes to the socket that the command has passed, then the result.
struct BackupCommandSession {
    let channel: UnixChannel
    let creator: BackupCreator
    let events: any EventSink

    /// How long the command may stop reading.
    private static let writeTimeout = Duration.seconds(900)
    private static let pollIntervalMilliseconds: Int32 = 250
    private static let replyTimeout = Duration.seconds(2)

    func run() async {
        defer { channel.close() }
        var reply = BackupFileReply()
        do {
            let created = try await create()
            created.record("made with `bramble backup create`", in: events)
            reply.backup = created.report
        } catch is CancellationError {
            reply.error = "This node is stopping. Try again, or use another node."
        } catch {
            reply.error = "\(error)"
        }
        guard let line = try? JSONCoding.string(reply) else { return }
        try? channel.send(line: line, until: MonotonicClock.now().advanced(by: Self.replyTimeout))
    }

    private func create() async throws -> CreatedBackup {
        if let refusal = Permission.backups.refusal(ofUser: channel.peerUserID) { throw BackupError.failed(refusal) }
        let destination = takeDestination()
        guard destination >= 0 else { throw BackupError.failed("The command has passed no socket for the backup.") }
        defer { close(destination) }
        return try await creator.create { try Self.send($0, to: destination) }
    }

    private func takeDestination() -> Int32 {
        guard let file = channel.takeFile() else { return -1 }
        return fcntl(file.rawValue, F_DUPFD_CLOEXEC, 0)
    }

    private static func send(_ bytes: ArraySlice<UInt8>, to socket: Int32) throws {
        var rest = bytes
        let deadline = MonotonicClock.now().advanced(by: writeTimeout)
        while !rest.isEmpty {
            try Task.checkCancellation()
            var watched = pollfd(fd: socket, events: Int16(POLLOUT), revents: 0)
            _ = poll(&watched, 1, pollIntervalMilliseconds)
            let count = rest.withUnsafeBytes {
                Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL))
            }
            guard count >= 0 || errno == EAGAIN && MonotonicClock.now() < deadline else {
                throw BackupError.failed("The command has stopped reading the backup.")
            }
            rest = rest.dropFirst(max(0, count))
        }
    }
}
