internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// The line that asks for a tar on the publish socket. The descriptor to write it to comes with it.
struct DataDownload: Codable, Equatable {
    enum Subject: Codable, Equatable {
        /// Without a version, the latest.
        case folder(app: String, version: String?)
        /// The earlier databases that a node keeps.
        case databases(node: String)
    }

    let download: Subject
}

/// Gives commands and the dashboard what any node has of a folder, or keeps of the databases.
struct DownloadJob: Job {
    let services: DataServices
    private let channels = AsyncStream.makeStream(
        of: (UnixChannel, DataDownload).self, bufferingPolicy: .bufferingOldest(4))

    private static let mediaType = "application/x-tar"

    init(_ services: DataServices) { self.services = services }

    func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool {
        guard let request = try? JSONCoding.decode(DataDownload.self, from: firstLine.utf8) else { return false }
        channels.continuation.yield((channel, request))
        return true
    }

    func run() async {
        for await (channel, request) in channels.stream {
            defer { channel.close() }
            var reply = ControlReply.success("written")
            do {
                if let refusal = Permission.data.refusal(ofUser: channel.peerUserID) { throw Refusal(refusal) }
                guard let file = channel.takeFile() else { continue }
                let (source, descriptor) = (try await source(of: request.download), file.rawValue)
                try await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) {
                    try await read(source) { try Self.write($0, to: descriptor) }
                }
                _ = consume file
            } catch {
                reply = .failure("\(error)")
            }
            guard let line = try? JSONCoding.string(reply) else { continue }
            try? channel.send(line: line, until: MonotonicClock.now().advanced(by: .seconds(10)))
        }
    }

    var routes: [Route] {
        [
            .download(
                "/api/folders/{app}/file", scope: .admin, summary: "Returns an app's folder as a tar.",
                query: [QueryParameter("version", .string, "The ID of a version. Without it, what the app has now.")],
                produces: Self.mediaType
            ) { try await reply(.folder(app: try $0.required("app"), version: $0.string("version"))) },
            .download(
                "/api/database/kept/{node}", scope: .admin,
                summary: "Returns the earlier databases that a node keeps, as a tar of PostgreSQL's files.",
                produces: Self.mediaType
            ) { try await reply(.databases(node: try $0.required("node"))) },
        ]
    }

    private func reply(_ subject: DataDownload.Subject) async throws(APIError) -> Reply {
        do {
            let source = try await source(of: subject)
            return .stream(Self.mediaType) { write in try await read(source) { try await write(Array($0)) } }
        } catch {
            throw APIError.refused("\(error)".asSentence)
        }
    }

    private func source(of subject: DataDownload.Subject) async throws -> (DataStream.Request, NodeID) {
        switch subject {
        case .folder(let app, let id):
            let version = try await FolderOperations(services: services).download(id, of: app)
            return (.tar(app, version.name), version.node)
        case .databases(let name):
            let members = services.context.node.view.node?.members ?? []
            let id = NodeID(try NodeLookup.find(name, among: members.map(NodeLookup.Candidate.init)))
            guard let answer = await services.context.peers.dataSupport(where: { $0.id == id }).first,
                answer.support.kept?.isEmpty == false
            else { throw Refusal("that Pi is off, or keeps no earlier databases") }
            return (.keptDatabases, answer.node)
        }
    }

    private func read(
        _ source: (request: DataStream.Request, node: NodeID), to sink: (ArraySlice<UInt8>) async throws -> Void
    ) async throws {
        if let problem = try await services.streams.read(source.request, from: source.node, to: sink) {
            throw Refusal("the file is incomplete: \(problem)")
        }
    }

    /// A full pipe must not keep the daemon from stopping.
    private static func write(_ bytes: ArraySlice<UInt8>, to descriptor: Int32) throws {
        var rest = bytes
        while !rest.isEmpty {
            try Task.checkCancellation()
            var watched = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            guard poll(&watched, 1, 250) > 0 else { continue }
            let count = rest.prefix(Int(PIPE_BUF)).withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard count >= 0 else { throw SystemError(operation: "write the file", code: errno) }
            rest = rest.dropFirst(count)
        }
    }
}
