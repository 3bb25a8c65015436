internal import Archives
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Settings
public import Wire

/// Compares, checks out and downloads releases through the local daemon's publish socket.
public struct ReleaseClient: Sendable {
    private let path: String

    /// Creates a client for the daemon whose control socket is at `controlPath`.
    public init(controlPath: String) { path = PublishSocket.path(forControlSocket: controlPath) }

    /// Compares two releases, each given by its number or a prefix of its ID.
    ///
    /// `new` defaults to the current release, and `before` to the preceding one. `host` selects that host's own site;
    /// nil is the main site.
    public func compare(
        _ before: String?, _ new: String?, of host: HostName? = nil
    ) throws(PublishClient.Failure) -> ReleaseDifference {
        let stream = try ComparisonStream(path, ComparisonRequest(before: before, new: new, site: host))
        var difference = ReleaseDifference(before: stream.header.before ?? "", new: stream.header.new ?? "")
        while let file = try stream.next() {
            switch (file.before, file.new) {
            case (nil, _): difference.added.append(file.path)
            case (_, nil): difference.removed.append(file.path)
            default: difference.changed.append(file.path)
            }
        }
        return difference
    }

    /// Updates a folder to the current release. `isForced` also overwrites files that were changed in the folder.
    /// `onProgress` gets the number of files received so far.
    public func checkOut(
        to folder: String, of host: HostName? = nil, isForced: Bool, onProgress: (Int) -> Void
    ) throws(PublishClient.Failure) -> CheckoutReport {
        let stream = try ComparisonStream(path, ComparisonRequest(folder: RealPath.resolve(folder), site: host))
        do throws(SystemError) {
            try Directory.create(folder, mode: 0o755)
        } catch {
            throw .failed("\(error). \(Self.unusableFolderAdvice)")
        }
        let placeholder = FolderCheckout.Placeholder(
            indexPageHashes: PlaceholderSite.indexPageHashes, files: PlaceholderSite.files)
        var failure: PublishClient.Failure?
        var advice = Self.unusableFolderAdvice
        do throws(CheckoutError) {
            var checkout = try FolderCheckout(folder, isForced: isForced, placeholder: placeholder)
            advice = Self.partialCheckoutAdvice
            var count = 0
            while let file = stream.next(storingErrorIn: &failure) {
                // Only a file that is in the release comes with an open descriptor.
                if file.new != nil, let content = stream.channel.takeFile() {
                    try checkout.updateFile(file.path, base: file.before, new: file.new, file: content.rawValue)
                } else {
                    try checkout.updateFile(file.path, base: file.before, new: file.new, file: nil)
                }
                count += 1
                onProgress(count)
            }
            if failure == nil {
                let outcome = try checkout.finish()
                stream.sendEnd()
                return CheckoutReport(release: stream.header.new ?? "", folder: folder, files: outcome)
            }
        } catch {
            failure = .failed("\(error). \(advice)")
        }
        throw failure ?? .failed(Self.partialCheckoutAdvice)
    }

    /// Saves a release, by default the current one, as a new zip file. After an error, there is no file.
    public func download(_ release: String?, of host: HostName? = nil, to file: String) throws(PublishClient.Failure)
        -> DownloadReport
    {
        // Any folder but the site folder makes the daemon pass all files.
        let stream = try ComparisonStream(path, ComparisonRequest(new: release, folder: "", site: host))
        let name = TerminalText.escape(file)
        let destination = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o666)
        guard destination >= 0 else {
            let code = errno
            throw .failed("\(SystemError(operation: "make \(name)", code: code)). Name a new file that you can write.")
        }
        defer { close(destination) }
        var report = DownloadReport(release: stream.header.new ?? "", file: file)
        var failure: PublishClient.Failure?
        do throws(ZipWriter.Failure) {
            let zip = try ZipWriter()
            while let entry = stream.next(storingErrorIn: &failure) {
                guard let content = stream.channel.takeFile() else {
                    failure = PublishClient.Failure.malformedResponse
                    break
                }
                try zip.addFile(entry.path, from: content.rawValue, flushingTo: destination)
                report.files += 1
            }
            try zip.finish()
            try zip.flush(to: destination)
        } catch {
            failure = .failed("\(name) can't be written: \(error). Nothing was saved.")
        }
        guard let failure else { return report }
        unlink(file)
        throw failure
    }

    private static let unusableFolderAdvice = "Nothing was copied. Name a folder that you can write to."
    private static let partialCheckoutAdvice = "The files before it are up to date. To go on, run the command again."
}

/// The client side of one comparison request: a header, then a line for each file.
private struct ComparisonStream {
    /// A file's content hash in the older and the newer release; nil where that release lacks the file.
    struct Entry {
        let path: String
        let before: ObjectID?
        let new: ObjectID?
    }

    let channel: UnixChannel
    let header: ComparisonHeader

    init(_ path: String, _ request: ComparisonRequest) throws(PublishClient.Failure) {
        channel = try PublishClient.connect(to: path)
        guard let requestLine = try? JSONCoding.string(request), (try? channel.send(line: requestLine)) != nil,
            let line = try? channel.receiveLine(),
            let header = try? JSONCoding.decode(ComparisonHeader.self, from: line.utf8)
        else { throw PublishClient.Failure.malformedResponse }
        if let refusal = header.rejectionReason { throw .failed(refusal) }
        guard header.new != nil else { throw PublishClient.Failure.malformedResponse }
        self.header = header
    }

    /// The next file; nil after the last.
    func next() throws(PublishClient.Failure) -> Entry? {
        guard let text = try? channel.receiveLine(), let line = ComparisonLine(text) else {
            throw PublishClient.Failure.malformedResponse
        }
        switch line {
        case .file(let path, let before, let new): return Entry(path: path, before: before, new: new)
        case .failed(let reason): throw .failed(reason)
        case .end: return nil
        }
    }

    /// Like `next()`, but stores an error and returns nil, for use in a `do` block that throws another type.
    func next(storingErrorIn failure: inout PublishClient.Failure?) -> Entry? {
        do throws(PublishClient.Failure) { return try next() } catch {
            failure = error
            return nil
        }
    }

    /// Tells the daemon that the checkout is complete.
    func sendEnd() { try? channel.send(line: ComparisonLine.end.text) }
}
