public import ControlAPI
internal import Glibc
package import LinuxPlatform
internal import Releases
internal import Settings
internal import SystemPackage
internal import Wire

/// Publishes a site through the local daemon's publish socket.
///
/// The client passes open file descriptors, so the daemon needs no access to the site. If the client exits before it
/// has sent everything, nothing is published.
public struct PublishClient: Sendable {
    /// The reason that a request on the publish socket failed.
    public enum Failure: Error, Sendable, CustomStringConvertible {
        /// The daemon can't be reached, disconnected, or sent an invalid response.
        case unreachable(String)
        /// The request can't be carried out, for example because the site is unreadable.
        case failed(String)

        package static let malformedResponse = Failure.unreachable(
            "can't understand the daemon's answer. If you have just updated bramble, restart it: "
                + "`sudo systemctl restart bramble`.")

        /// The user-facing message, with advice.
        public var description: String {
            switch self {
            case .unreachable(let reason), .failed(let reason): TerminalText.escape(reason)
            }
        }
    }

    private let path: String
    private let idleTimeout: Duration?

    /// Creates a client for the daemon whose control socket is at `controlPath`.
    /// - Parameter idleTimeout: How long the daemon may be silent; nil for a site, whose compression has no bound.
    public init(controlPath: String, idleTimeout: Duration? = nil) {
        (path, self.idleTimeout) = (PublishSocket.path(forControlSocket: controlPath), idleTimeout)
    }

    /// Publishes a directory, an archive, or (for `-`) an archive on standard input, and waits for the result.
    public func publish(
        _ site: String, _ options: PublishOptions, onProgress: @escaping (PublishProgress) -> Void
    ) throws(Failure) -> PublishReport {
        if site == "-" {
            guard isatty(STDIN_FILENO) == 0 else { throw .failed(Self.noInputMessage) }
            return try publish(archive: STDIN_FILENO, name: "the standard input", options, onProgress)
        }
        guard let status = try? Stat(site), status.type != .directory else {
            return try publish(folder: site, options, onProgress)
        }
        if let refusal = StartPageAdvice(site: site, options: options).singlePageRefusal { throw .failed(refusal) }
        let file: Descriptor
        do throws(SystemError) {
            file = try Descriptor(open(site, O_RDONLY | O_CLOEXEC), "read \(site)")
        } catch {
            throw .failed("\(error). \(PublishErrorMessage.nothingPublished)")
        }
        return try publish(archive: file.rawValue, name: site, options, onProgress)
    }

    /// Publishes the live site again, with the rules of its `netlify.toml` in force.
    public func acceptNetlifyRules(_ options: PublishOptions) throws(Failure) -> PublishReport {
        let connection = PublishConnection(try Self.connect(to: path)) { _ in }
        let placeholder = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { close(placeholder) }
        connection.sendRequest(
            PublishRequest(source: .netlifyRules, name: "the site", options: options), with: placeholder)
        return try connection.receiveReport(idleTimeout: idleTimeout)
    }

    private static let noInputMessage =
        "`-` reads an archive from another command, but there is none. Use it like this: "
        + "`tar c -C public . | bramble publish -`."

    private func publish(
        archive: Int32, name: String, _ options: PublishOptions, _ onProgress: @escaping (PublishProgress) -> Void
    ) throws(Failure) -> PublishReport {
        let connection = PublishConnection(try Self.connect(to: path), onProgress)
        connection.sendRequest(PublishRequest(source: .archive, name: name, options: options), with: archive)
        return try connection.receiveReport(idleTimeout: idleTimeout)
    }

    private func publish(
        folder: String, _ options: PublishOptions, _ onProgress: @escaping (PublishProgress) -> Void
    ) throws(Failure) -> PublishReport {
        let site: SiteFolder
        do throws(ImportError) {
            site = try SiteFolder(at: folder)
        } catch {
            throw .failed(PublishErrorMessage.text(error))
        }
        let connection = PublishConnection(try Self.connect(to: path), onProgress)
        let request = PublishRequest(
            source: .folder, name: folder, options: options, lacksIndexPage: site.hasIndexPage ? nil : true)
        connection.sendRequest(request, with: site.descriptor)
        do throws(ImportError) {
            try site.enumerateItems { connection.forward($0) }
            connection.sendProjectFiles(above: folder)
            connection.send(.end)
        } catch {
            if case .tooManyFiles = error, let offer = StartPageAdvice(site: folder, options: options).offer {
                throw .failed("\(offer) As it is, \(PublishErrorMessage.text(error))")
            }
            // If the daemon stopped reading, its report gives the reason.
            if error != .cancelled { throw .failed(PublishErrorMessage.text(error)) }
        }
        return try connection.receiveReport(idleTimeout: idleTimeout)
    }

    /// Connects to the publish socket at `path`.
    package static func connect(to path: String) throws(Failure) -> UnixChannel {
        do throws(SystemError) { return try UnixChannel(path: path) } catch { throw .unreachable("\(error)") }
    }
}

/// The client side of one publish request.
private final class PublishConnection {
    private let channel: UnixChannel
    private let onProgress: (PublishProgress) -> Void
    private var fileCount = 0
    /// False once a send has failed, because the daemon has stopped reading.
    private var isWritable = true

    init(_ channel: UnixChannel, _ onProgress: @escaping (PublishProgress) -> Void) {
        self.channel = channel
        self.onProgress = onProgress
    }

    /// Sends the request line, with the descriptor of the folder or archive to publish.
    func sendRequest(_ request: PublishRequest, with source: Int32) {
        send(try? JSONCoding.string(request), with: source)
    }

    /// Forwards one item of the directory walk, and returns whether the daemon is still reading.
    func forward(_ item: SiteFolder.Item) -> Bool {
        switch item {
        case .file(let descriptor, let path):
            send(.file(path: path), with: descriptor)
            fileCount += 1
            onProgress(.reading(files: fileCount))
        case .skipped(let file): send(.skipped(file))
        case .restart:
            fileCount = 0
            send(.restart)
        }
        return isWritable
    }

    /// Adds the `netlify.toml` of the project that `folder` belongs to, and names its rule files for other hosts.
    func sendProjectFiles(above folder: String) {
        for name in OuterRules.find(above: folder) {
            send(.skipped(SkippedFile(path: OuterRules.markerPrefix + name, reason: .hidden)))
        }
        let name = NetlifyProject.importName
        guard fileCount > 0, access("\(folder)/\(name)", F_OK) != 0, let path = NetlifyProject.file(above: folder)
        else { return }
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return send(.skipped(SkippedFile(path: name, reason: .unreadable(errno)))) }
        send(.file(path: name), with: file)
        close(file)
    }

    func send(_ line: FolderUploadLine, with file: Int32? = nil) { send(try? line.text, with: file) }

    private func send(_ line: String?, with file: Int32?) {
        guard isWritable, let line else { return }
        do throws(SystemError) { try channel.send(line: line, with: file) } catch { isWritable = false }
    }

    /// Receives progress updates until the daemon's final report arrives.
    func receiveReport(idleTimeout: Duration?) throws(PublishClient.Failure) -> PublishReport {
        do {
            while let line = try channel.receiveLine(until: idleTimeout.map { MonotonicClock.now().advanced(by: $0) }) {
                let reply = try JSONCoding.decode(PublishReply.self, from: line.utf8)
                if let progress = reply.progress { onProgress(progress) }
                if var report = reply.report {
                    report.outcome.rejectionReason = report.outcome.rejectionReason.map(TerminalText.escape)
                    return report
                }
            }
        } catch let error as SystemError where error.code == ETIMEDOUT {
            throw PublishClient.Failure.unreachable(
                "the daemon has stopped answering. `bramble status` shows whether it is published. If not, try again.")
        } catch {
            throw PublishClient.Failure.malformedResponse
        }
        throw .unreachable(
            "the daemon ended before it said whether the site is published. `bramble status` shows which site is served."
        )
    }
}
