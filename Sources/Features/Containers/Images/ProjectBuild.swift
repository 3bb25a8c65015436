internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Settings
internal import Wire

/// Builds the sources of a site that a client uploads, and sends the result back.
///
/// The client publishes that like any other archive, so drafts and the questions about a site work as usual.
struct ProjectBuild: Sendable {
    private let context: any FeatureContext
    private let image: String, command: String, folder: String
    private let site: String
    private let scratch: TemporaryFolder

    private static let timeoutSeconds = 3600

    private var archivePath: String { scratch.filePath("project.tar") }

    static func route(_ context: any FeatureContext, containers: ContainerJob) -> Route {
        .conversion(
            "/api/projects/build", scope: .admin,
            summary:
                "Builds the project in a tar. Returns the log and, if that worked, a zero byte and the site as a tar.",
            query: [
                .site, .init("image", .string, "The container image to build in. Required."),
                .init("build", .string, "The command. Required."),
                .init("folder", .string, "The folder that the command makes. Required."),
            ]
        ) { call in
            let build = try Self(call, context)
            let size = try await BlockingThread.run(name: "bramble-image", keepsCapabilities: true) {
                try await build.save(call)
            }
            return .stream("application/octet-stream") { write in
                try await BlockingThread.run(name: "bramble-image", keepsCapabilities: true) {
                    do { try await build.run(size: size, containers, write) } catch let failure as ImageFailure {
                        try await write(Array("bramble: \(failure)\n".utf8))
                    }
                }
            }
        }
    }

    private init(_ call: Call, _ context: any FeatureContext) throws(APIError) {
        func value(_ name: String, _ parse: (TOMLNode) throws(SettingProblem) -> String) throws(APIError) -> String {
            guard let value = try? parse(.string(try call.required(name))), !value.isEmpty else {
                throw .invalid("\"\(name)\" is missing, or isn't valid as that setting of a [[source]].")
            }
            return value
        }
        self.context = context
        image = try value("image", Configuration.Container.parseImage)
        command = try value("build", Configuration.Git.parseCommand)
        folder = try value("folder", Configuration.Git.parseFolder)
        site = try call.site?.description ?? ""
        if let problem = ContainerTools.problem { throw .refused(problem) }
        guard let scratch = try? TemporaryFolder(forProcess: "bramble-upload") else { throw Self.noSpace }
        self.scratch = scratch
    }

    private static let noSpace = APIError(
        status: 507, code: "no_space", message: "This Pi has no room for your files. Free some space.")

    /// Stores the body, because the image may have to be downloaded first, and returns its size. Blocks.
    private func save(_ call: Call) async throws -> Int {
        let file = open(archivePath, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        defer { close(file) }
        // The build needs more room than its sources.
        let room = (Directory.freeBytes(in: scratch.path) ?? .max) / 4
        var (size, isSaved) = (0, true)
        // A browser doesn't see a response before the end of its body.
        try await call.readBody(limit: context.node.view.configuration.http.limits.maxUploadSize) { bytes in
            size += bytes.count
            isSaved = isSaved && size <= room && write(file, bytes, bytes.count) == bytes.count
        }
        guard isSaved else { throw Self.noSpace }
        return size
    }

    /// Blocks.
    private func run(size: Int, _ containers: ContainerJob, _ write: Reply.Writer) async throws {
        let (id, hugo) = try await prepare(containers, write)
        let reply = await context.operations.execute(GetBuildURL(name: site), as: .root)
        let (connection, url) = (try HelperSocket.build.connect(), GetBuildURL.output(of: reply)?.url ?? "")
        // The script only reads this once an earlier build of the site has ended.
        async let _ = connection.perform(threadName: "bramble-image") { () throws(SystemError) in
            defer { scratch.remove() }
            try connection.send(fields: "\(id)", "upload.\(site.suffix(90))", "url", url)
            if !hugo.isEmpty {
                try connection.send(fields: "hugo", "\(hugo.count)")
                _ = try connection.send(hugo[...])
            }
            try connection.send(fields: "upload", "\(Self.timeoutSeconds)", folder, command, "\(size)")
            try connection.send(file: archivePath)
        }
        defer { connection.close() }
        try await relay(connection, write)
    }

    /// Passes the response on. While the log is silent, empty lines show whether the client has gone. Blocks.
    private func relay(_ connection: HelperConnection, _ write: Reply.Writer) async throws {
        var isLog = true
        while true {
            // Lets the sender start, which shares this thread until then.
            await Task.yield()
            try Task.checkCancellation()
            var event = pollfd(fd: connection.descriptor, events: Int16(POLLIN), revents: 0)
            if poll(&event, 1, 500) > 0 {
                guard let bytes = try connection.receive() else { return }
                isLog = isLog && !bytes.contains(0)
                try await write(Array(bytes))
            } else if isLog {
                try await write([UInt8(ascii: "\n")])
            }
        }
    }

    /// Gets the image and Hugo ready, and writes a line each second, which also shows whether the client has gone.
    private func prepare(_ containers: ContainerJob, _ write: Reply.Writer) async throws -> (ObjectID, [UInt8]) {
        let (activity, isDone) = (LockedOptional<ImageActivity>(), LockedOptional<Bool>())
        async let result = {
            defer { isDone.value = true }
            let id = try await containers.prepareUploadImage(image) { activity.value = $0 }
            return (id, try await hugoArchive())
        }()
        while isDone.value == nil {
            let download = activity.value.flatMap { ($0.doneBytes ?? 0) < $0.totalBytes ?? 1 ? $0 : nil }
            try await write(Array("\(download?.text(image: image) ?? "Getting \(image) ready")\n".utf8))
            try await Task.sleep(for: .seconds(1))
        }
        return try await result
    }

    /// Returns Hugo's archive; empty if the command doesn't name Hugo.
    private func hugoArchive() async throws(ImageFailure) -> [UInt8] {
        guard command.split(whereSeparator: { !$0.isLetter }).contains("hugo") else { return [] }
        var (request, archive) = (GetHugoChunk(name: "\(HugoVersion.recent)"), [UInt8]())
        while request.offset != archive.count {
            request.offset = archive.count
            let reply = await context.operations.execute(request, as: .root)
            guard reply.ok, let chunk = GetHugoChunk.output(of: reply) else {
                throw ImageFailure(reply.error ?? "Hugo can't be downloaded.")
            }
            archive += chunk.bytes
        }
        return archive
    }
}
