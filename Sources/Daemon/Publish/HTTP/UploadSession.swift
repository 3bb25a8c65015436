internal import FeatureKit
internal import Settings
internal import Wire
internal import Dashboard
internal import Archives
internal import ControlAPI
internal import Glibc
internal import Releases
internal import WebServer

/// The body of an upload, for a thread that may block.
protocol UploadInput: Sendable {
    /// The descriptor to read from. End of file doesn't imply that the whole body has arrived.
    var descriptor: Int32 { get }
    /// Whether the whole body has arrived.
    var isComplete: Bool { get }
    /// Whether the client is still waiting for a response.
    var isAwaitingResponse: Bool { get }
}

extension UploadBody: UploadInput {}
extension ThreadPipe: UploadInput {}

/// One upload to the web server or the dashboard, from the first byte of its body to its result. Runs on its own
/// thread.
struct UploadSession: Sendable {
    let options: PublishOptions
    let body: any UploadInput
    /// Checks the sender's credential again, right before publishing. May block.
    let isAuthorized: @Sendable () -> Bool
    let service: UploadService
    var mode = Upload.Mode.replace
    var serverCode = Upload.ServerCode.publish
    var checksPasswords = false

    /// The result of an upload whose body was valid.
    enum Success: Sendable {
        /// The store has these files now.
        case stored(files: Int)
        /// The paths that the store lacks, one per line.
        case missing([UInt8])
        /// The site was published, or the report says why not.
        case report(PublishReport)
    }

    /// The reason why an upload ended early.
    enum Failure: Error {
        /// The client has disconnected, or the daemon is shutting down.
        case stopped
        /// The store lacks this many files of the list.
        case filesMissing(Int)
        /// The sender has to choose between adding and replacing; nil if the live release is unreadable.
        case looksPartial(PartialUpload?, startPages: [String])
        /// The sender has to choose between one of these start pages and the upload as it is.
        case startPageInDoubt([String])
        /// The sender has to choose between publishing and omitting these files.
        case serverCode([String])
        /// The sender has to accept this warning.
        case unusedPassword(String)
        /// The response to send, and the error to pass to the store when the import is abandoned.
        case rejected(UploadResponse, ImportError?)
    }

    private static let sourceName = "the upload"
    /// The limit on data after the end of an archive. tar pads its last block with zeros.
    private static let maxTrailingBytes = 64 << 20

    private var shouldContinue: @Sendable () -> Bool {
        { [body, service] in body.isAwaitingResponse && !service.isStopping }
    }

    /// Reads the body as the endpoint requires.
    func run(_ endpoint: UploadEndpoint) -> Result<Success, Failure> {
        withAssembler { assembler throws(Failure) in try receive(endpoint, into: &assembler) }
    }

    /// Publishes the body as an app's program, packed as `bramble app publish` does.
    func publishProgram() -> Result<Success, Failure> {
        withAssembler { assembler throws(Failure) in
            do throws(ProgramImporter.Failure) {
                try ProgramImporter.read(body.descriptor, hasImage: service.hasImage(options.site), into: &assembler)
            } catch {
                guard shouldContinue() else { throw .stopped }
                switch error {
                case .importFailed(let reason): throw Self.failure(reason)
                case .rejected(let response): throw .rejected(response, nil)
                }
            }
            try discardRemainingBody()
            return try publish(&assembler)
        }
    }

    /// Publishes the live site again, with the rules of its `netlify.toml` in force.
    func acceptNetlifyRules() -> Result<Success, Failure> {
        withAssembler { assembler throws(Failure) in
            try discardRemainingBody()
            let site: ImportedSite
            do throws(NetlifyOffer.Failure) {
                site = try NetlifyOffer.accept(into: &assembler) {
                    service.translator(of: options.site.flatMap { HostName($0) })
                }
            } catch {
                switch error {
                case .refused(let reason): throw Self.refusal(.conflict, reason)
                case .importFailed(let reason): throw Self.failure(reason)
                }
            }
            return try publish(site)
        }
    }

    private func withAssembler(_ work: (inout SiteAssembler) throws(Failure) -> Success) -> Result<Success, Failure> {
        var assembler = SiteAssembler(
            of: Self.sourceName, into: service.store, allowsLosingPages: options.isForced, while: shouldContinue)
        do throws(Failure) {
            return .success(try work(&assembler))
        } catch {
            var importError: ImportError?
            if case .rejected(_, let reason) = error { importError = reason }
            assembler.abandon(after: importError)
            return .failure(error)
        }
    }

    private func receive(_ endpoint: UploadEndpoint, into assembler: inout SiteAssembler) throws(Failure) -> Success {
        switch endpoint {
        case .site:
            try receiveArchive(into: &assembler)
            return try publish(&assembler)
        case .files:
            let count = try receiveArchive(into: &assembler)
            try retainFiles(of: &assembler)
            return .stored(files: count)
        case .missing:
            let missing = try receiveList(into: &assembler)
            try retainFiles(of: &assembler)
            return .missing(missing.lines)
        case .list:
            let missing = try receiveList(into: &assembler)
            guard missing.count == 0 else { throw .filesMissing(missing.count) }
            return try publish(&assembler)
        }
    }

    /// Keeps the stored files until the list is published.
    private func retainFiles(of assembler: inout SiteAssembler) throws(Failure) {
        do throws(ImportError) { service.retainFiles(try assembler.commitFiles()) } catch { throw Self.failure(error) }
    }

    /// Imports the archive in the request body, and returns the number of files.
    @discardableResult
    private func receiveArchive(into assembler: inout SiteAssembler) throws(Failure) -> Int {
        var files = 0
        do throws(ArchiveError) {
            try ArchiveImporter.read(body.descriptor, into: &assembler, while: shouldContinue) { files = $0 }
        } catch {
            if case .importFailed(let reason) = error { throw Self.failure(reason) }
            // The archive is truncated because the client has disconnected.
            guard shouldContinue() else { throw .stopped }
            throw .rejected(UploadErrorResponses.response(error), nil)
        }
        try discardRemainingBody()
        return files
    }

    /// Imports the file list in the request body, and returns the files that the store lacks.
    private func receiveList(into assembler: inout SiteAssembler) throws(Failure) -> FileListImporter.MissingFiles {
        let missing: FileListImporter.MissingFiles
        do throws(FileListImporter.Failure) {
            missing = try FileListImporter.read(body.descriptor, into: &assembler, while: shouldContinue)
        } catch {
            if case .importFailed(let reason) = error { throw Self.failure(reason) }
            guard shouldContinue() else { throw .stopped }
            throw .rejected(UploadErrorResponses.response(error), nil)
        }
        try discardRemainingBody()
        return missing
    }

    /// Reads and discards the rest of the body. An archive can end before its request does, and only complete requests
    /// are accepted.
    private func discardRemainingBody() throws(Failure) {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        var remaining = Self.maxTrailingBytes
        while shouldContinue() {
            var pollDescriptor = pollfd(fd: body.descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&pollDescriptor, 1, 250) > 0 else { continue }
            let count = read(body.descriptor, &buffer, buffer.count)
            if count < 0 {
                let code = errno
                if code == EINTR || code == EAGAIN { continue }
                throw .rejected(UploadErrorResponses.response(ArchiveError.unreadable(code: code)), nil)
            }
            remaining -= count
            guard remaining > 0 else {
                throw .rejected(
                    UploadResponse(
                        .unprocessable,
                        "Something else follows after the archive. \(PublishErrorMessage.nothingPublished)"),
                    nil)
            }
            if count == 0 { break }
        }
        guard shouldContinue(), body.isComplete else { throw .stopped }
    }

    private func publish(_ assembler: inout SiteAssembler) throws(Failure) -> Success {
        try publish(finish(&assembler))
    }

    private func publish(_ site: ImportedSite) throws(Failure) -> Success {
        guard isAuthorized() else {
            throw .rejected(
                UploadResponse(
                    .unauthorized, "This token was revoked meanwhile. \(PublishErrorMessage.nothingPublished)"), nil)
        }
        let report = PublishReport(service.publish(site, options) { _ in shouldContinue() }, of: site)
        guard report.outcome.rejectionReason == nil || shouldContinue() else { throw .stopped }
        return .report(report)
    }

    /// Completes the site as `mode` requires.
    private func finish(_ assembler: inout SiteAssembler) throws(Failure) -> ImportedSite {
        let host = options.site.flatMap { HostName($0) }
        let live = service.liveRelease(of: host)
        let isCompared = serverCode != .publish || mode != .replace
        let base = isCompared ? live.flatMap { try? service.store.manifest($0) } : nil
        do throws(ImportError) {
            try assembler.selectStartPage(options.startPage, passwords: NetlifyProject.passwords(reading:))
        } catch { throw Self.failure(error) }
        var translator = service.translator(of: host)
        if case .add(let folder) = mode {
            guard live != nil else { throw Self.refusal(.conflict, "There is no site yet to add the files to.") }
            try merge(&assembler, into: base, folder: folder)
            translator.isAdding = true
        }
        let site: ImportedSite
        do throws(ImportError) {
            if serverCode == .omit { try assembler.omitServerCode(over: base, isAdding: translator.isAdding) }
            site = try assembler.finish(translating: translator)
        } catch {
            throw Self.failure(error)
        }
        switch mode {
        case .replace: break
        case .add:
            // Compression takes time, in which another release may have gone live.
            guard service.liveRelease(of: host) == live else {
                throw Self.refusal(.unavailable, "The site has changed meanwhile. Add the files again.")
            }
        case .ask(let name):
            // A generator's sources get a more helpful refusal later.
            guard options.isForced || SiteGenerator.detect(site.manifest, in: service.store) == nil else { return site }
            if live != nil {
                guard let base else { throw .looksPartial(nil, startPages: site.startPages) }
                if let part = PartialUpload(site.manifest, named: name, over: base, privatePaths: service.privatePaths)
                {
                    let pages = site.startPages.filter { !PartialUpload.isOrdinaryPage($0, of: base) }
                    throw .looksPartial(part, startPages: pages)
                }
            }
            guard options.isForced || site.startPages.isEmpty else { throw .startPageInDoubt(site.startPages) }
        }
        for warning in site.warnings where checksPasswords {
            if case .unusedPassword = warning { throw .unusedPassword(warning.description) }
        }
        let code = serverCode == .ask ? ForeignFiles.serverCode(in: site.manifest, over: base) : []
        guard code.isEmpty else { throw .serverCode(code) }
        return site
    }

    private func merge(_ assembler: inout SiteAssembler, into base: Manifest?, folder: String) throws(Failure) {
        var obstacle: MergeObstacle? = .objectMissing
        if let base {
            do throws(ImportError) { obstacle = try assembler.merge(into: base, folder: folder) } catch {
                throw Self.failure(error)
            }
        }
        switch obstacle {
        case nil: break
        case .objectMissing:
            throw Self.refusal(.unavailable, "This node lacks files of the live site. Try again, or publish all of it.")
        case .fileAndFolder(let path):
            throw Self.refusal(.conflict, "\(TOMLNode.quoted(path)) would be both a file and a folder. Rename one.")
        }
    }

    static func refusal(_ outcome: UploadResponse.Outcome, _ reason: String) -> Failure {
        .rejected(UploadResponse(outcome, "\(reason) \(PublishErrorMessage.nothingPublished)"), nil)
    }

    private static func failure(_ error: ImportError) -> Failure {
        error == .cancelled ? .stopped : .rejected(UploadErrorResponses.response(error), error)
    }
}
