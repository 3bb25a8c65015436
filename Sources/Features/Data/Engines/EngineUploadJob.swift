internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Wire

/// The line that hands an engines file to the daemon on the publish socket. The file's descriptor comes with it.
struct EngineUpload: Codable, Equatable {
    /// It has the layout of a `ControlReply`.
    struct Reply: Codable {
        let ok: Bool
        var error: String?
        var engines: EngineVersions?
    }

    /// Always true. Its key tells this line from the others on the socket.
    var engines = true
}

/// Takes engines files from commands and from the dashboard.
struct EngineUploadJob: Job {
    let store: EngineStore
    private let channels = AsyncStream.makeStream(of: UnixChannel.self, bufferingPolicy: .bufferingOldest(4))

    init(_ context: any FeatureContext) { store = EngineStore(context: context) }

    func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool {
        guard (try? JSONCoding.decode(EngineUpload.self, from: firstLine.utf8)) == EngineUpload() else { return false }
        channels.continuation.yield(channel)
        return true
    }

    func run() async {
        for await channel in channels.stream {
            defer { channel.close() }
            var reply = EngineUpload.Reply(ok: false, error: Permission.data.refusal(ofUser: channel.peerUserID))
            if reply.error == nil, let file = channel.takeFile() {
                do { reply = .init(ok: true, engines: try await store.add(from: file.rawValue)) } catch {
                    reply.error = "\(error) Nothing was changed."
                }
                _ = consume file
            }
            guard let line = try? JSONCoding.string(reply) else { continue }
            try? channel.send(line: line, until: MonotonicClock.now().advanced(by: .seconds(10)))
        }
    }

    var routes: [Route] {
        [
            .upload(
                .post, "/api/database/engines", scope: .admin,
                summary: "Verifies a file with the database engines, and gives it to all nodes.",
                returns: EngineVersions.self
            ) { call in
                try await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) { try await receive(call) }
            }
        ]
    }

    /// Blocks.
    private func receive(_ call: Call) async throws -> EngineVersions {
        let file = try ScratchFile()
        var isSaved = true
        // A browser doesn't see a response before the end of its body.
        try await call.readBody(limit: EngineStore.maxSize) { isSaved = isSaved && file.append(Array($0)) }
        guard isSaved else { throw APIError(status: 507, code: "no_space", message: ScratchFile.noRoom.description) }
        do { return try await file.read(store.add) } catch { throw APIError.refused("\(error) Nothing was changed.") }
    }
}
