internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
public import Settings

/// Has a site built by the command in the settings.
///
/// That runs in a unit of its own, `bramble-build@.service`, which has none of the rights and keys of whoever asks. There is no
/// other way: without that unit, nothing is built.
public struct SiteBuildClient: Sendable {
    private let settings: Configuration.Git
    private let socketPath: String

    /// Why there is no site.
    public struct Failure: Error, CustomStringConvertible {
        /// What happened and what to do, for people.
        public let description: String
    }

    /// A build as the settings say, by the service that listens at `socket`.
    public init(_ settings: Configuration.Git, at socketPath: String) {
        self.settings = settings
        self.socketPath = socketPath
    }

    /// Hands over the sources, which come by the standard input, and shows what the command prints on the standard error. When this
    /// returns, the standard input is a tar archive of the built site.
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

    /// Whether there is a site: it follows a zero byte, which ends what the command has printed.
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
