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
    public func run() throws(Failure) {
        let isBuilt: Bool
        do throws(SystemError) {
            let service = try UnixStream(path: socketPath)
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

    /// Runs the build and returns whether it succeeded. On success, a zero byte ends the log and the archive follows.
    private func build(at service: borrowing UnixStream) throws(SystemError) -> Bool {
        let request = [
            "\(settings.buildTimeout.components.seconds)", settings.folder.isEmpty ? "." : settings.folder,
            settings.buildCommand,
        ]
        if try service.send(Array(request.joined(separator: "\0").utf8 + [0])[...]) {
            try service.send(contentsOf: STDIN_FILENO)
        }
        while let (bytes, isEnd) = try service.receive(upTo: 0) {
            _ = bytes.withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
            if isEnd { return true }
        }
        return false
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
