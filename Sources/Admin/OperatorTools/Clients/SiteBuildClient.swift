internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
public import Settings

/// Builds a site with the configured build command, through the build service.
///
/// The command runs in its own systemd unit, `bramble-build@.service`, without the caller's privileges or keys. There
/// is no fallback: without that unit, nothing is built.
public struct SiteBuildClient: Sendable {
    private let settings: Configuration.Git
    private let socketPath: String

    /// The reason that a build failed.
    public struct Failure: Error, CustomStringConvertible {
        /// The user-facing message, with advice.
        public let description: String
    }

    /// Creates a client for the build service that listens at `socketPath`.
    public init(_ settings: Configuration.Git, at socketPath: String) {
        self.settings = settings
        self.socketPath = socketPath
    }

    /// Sends the sources from standard input to the service, and copies the build log to standard error.
    ///
    /// On return, standard input has been replaced by a tar archive of the built site.
    /// - Parameter host: The site's host; empty for the main site.
    public func run(for host: String, controlPath: String) throws(Failure) {
        var (preamble, socketPath) = (try preamble(for: host, controlPath: controlPath), socketPath)
        if !settings.image.isEmpty {
            Output.writeDiagnostic("bramble: Getting the image \(settings.image) ready. The first time takes a while.")
            do {
                let image = try ControlClient(path: controlPath, timeout: .seconds(7200)).send(PrepareBuildImage())
                (preamble, socketPath) = (Array("\(image.id)\0git.push\0".utf8) + preamble, image.socket)
            } catch {
                throw Failure(description: "\(error) \(PublishErrorMessage.nothingPublished)")
            }
        }
        let isBuilt: Bool
        do throws(SystemError) {
            let service = try HelperConnection(path: socketPath)
            defer { withExtendedLifetime(service) {} }
            _ = try service.send(preamble[...])
            isBuilt = try build(at: service)
            if isBuilt, dup2(service.descriptor, STDIN_FILENO) < 0 {
                throw SystemError(operation: "take over the site", code: errno)
            }
        } catch {
            throw Failure(description: message(error))
        }
        guard isBuilt else {
            throw Failure(description: "the site wasn't built. \(PublishErrorMessage.nothingPublished)")
        }
    }

    /// Returns the start of the request: the site's address and Hugo's archive, which both come from the daemon.
    private func preamble(for host: String, controlPath: String) throws(Failure) -> [UInt8] {
        let url = try? ControlClient(path: controlPath).send(GetBuildURL(name: host)).url
        let fields = "url\0\(url ?? "")\0"
        if ["", HugoVersion.installed].contains(settings.hugoVersion) { return Array(fields.utf8) }
        let client = ControlClient(path: controlPath, timeout: .seconds(1800))
        var (request, archive) = (GetHugoChunk(name: settings.hugoVersion), [UInt8]())
        while request.offset != archive.count {
            request.offset = archive.count
            do { archive += try client.send(request).bytes } catch {
                throw Failure(description: "\(error) \(PublishErrorMessage.nothingPublished)")
            }
        }
        return Array("\(fields)hugo\0\(archive.count)\0".utf8) + archive
    }

    /// Runs the build and returns whether it succeeded. On success, a zero byte ends the log and the archive follows.
    private func build(at service: HelperConnection) throws(SystemError) -> Bool {
        let request = [
            "\(settings.buildTimeout.components.seconds)", settings.folder.isEmpty ? "." : settings.folder,
            settings.buildCommand,
        ]
        if try service.send(Array(request.joined(separator: "\0").utf8 + [0])[...]) {
            try service.send(contentsOf: STDIN_FILENO)
        }
        return try service.receive(upTo: 0) { bytes in
            _ = bytes.withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
            return true
        }
    }

    private func message(_ error: SystemError) -> String {
        let advice =
            switch error.code {
            case ENOENT, ECONNREFUSED:
                "The service that builds sites doesn't run on this machine. Start it: `sudo systemctl start "
                    + "bramble-build.socket`. "
            case EACCES: SocketAccess.advice(socketPath) + " "
            default: ""
            }
        return "can't build the site: \(error). \(advice)\(PublishErrorMessage.nothingPublished)"
    }
}
