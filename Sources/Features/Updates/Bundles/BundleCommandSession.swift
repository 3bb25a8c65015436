internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Wire

/// Stores the file that `bramble update FILE` has passed over the publish socket, and replies with its digest.
struct BundleCommandSession {
    let service: BundleService
    let channel: UnixChannel

    private static let chunkSize = 256 << 10
    private static let pollMilliseconds: Int32 = 250
    /// How long the reply waits for a command that has stopped reading.
    private static let replyTimeout = Duration.seconds(10)

    func run() async {
        defer { channel.close() }
        let reply: BundleUpload.Reply
        if let refusal = Permission.updates.refusal(ofUser: channel.peerUserID) {
            reply = .failure(refusal)
        } else if let file = channel.takeFile() {
            let descriptor = file.rawValue
            do throws(BundleError) {
                let bundle = try await service.receive { try copy(descriptor, to: $0) }
                reply = .stored(bundle.digest)
            } catch {
                reply = .failure("\(error) Nothing was changed.")
            }
            // The descriptor must stay open until here.
            _ = consume file
        } else {
            return
        }
        guard let line = try? JSONCoding.string(reply) else { return }
        try? channel.send(line: line, until: MonotonicClock.now().advanced(by: Self.replyTimeout))
    }

    /// Reads a file or a pipe, for as long as the command waits.
    private func copy(_ descriptor: Int32, to writer: BundleWriter) throws {
        var status = stat()
        let isFile = fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        try writer.expect(isFile ? UInt64(clamping: status.st_size) : nil)
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        while !Task.isCancelled, channel.isOpen {
            var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&request, 1, Self.pollMilliseconds) > 0 else { continue }
            let count = read(descriptor, &buffer, Self.chunkSize)
            if count == 0 { return }
            guard count > 0 || errno == EINTR || errno == EAGAIN else { throw SystemError.fromErrno("read the file") }
            try writer.append(Array(buffer.prefix(max(0, count))))
        }
        throw BundleError.cancelled
    }
}
