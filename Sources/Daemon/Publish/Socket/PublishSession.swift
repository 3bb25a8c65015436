internal import Archives
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Settings
internal import Wire

/// Publishes an imported site, and blocks until it is live or has been rejected.
///
/// The progress callback may be called from any thread, and returns whether the client is still connected.
typealias PublishHandler =
    @Sendable (
        _ site: ImportedSite, _ options: PublishOptions, _ reportProgress: @escaping @Sendable (PublishProgress) -> Bool
    ) ->
    PublishOutcome

/// Sends a release diff or checkout to a command. May block.
typealias CompareHandler = @Sendable (_ request: ComparisonRequest, _ channel: UnixChannel) -> Void

/// One connection to the publish socket, from request to response: it publishes a site or compares releases. Runs on
/// its own thread.
struct PublishSession {
    /// The reason why a session ended before the site was imported.
    enum Failure: Error {
        /// The client has disconnected.
        case disconnected
        /// The client sent nothing within the timeout.
        case timedOut
        /// The client sent something that this version does not understand.
        case protocolError
        case importFailed(ImportError)
        case invalidArchive(ArchiveError)
        case refused(String)
        /// The site looks incomplete, and the user hasn't forced it.
        case incompleteSite(IncompleteSiteReason)

        /// The error to pass to the store when the import is abandoned.
        var importError: ImportError? { if case .importFailed(let error) = self { error } else { nil } }

        var isOutOfSpace: Bool {
            switch self {
            case .importFailed(.store(.noSpace)), .invalidArchive(.importFailed(.store(.noSpace))): true
            default: false
            }
        }
    }

    let channel: UnixChannel
    let store: ObjectStore
    let publish: PublishHandler
    let compare: CompareHandler
    /// Offers the connection and its first line to the jobs, and returns whether one has taken it over.
    let takeOver: @Sendable (UnixChannel, String) -> Bool
    let translator: @Sendable (HostName?, ObjectStore) -> NetlifyImport
    /// Returns a message that suggests what to remove from a full disk.
    let freeSpaceAdvice: @Sendable () -> String?
    let logger: Logger

    /// The timeout for the client's first line.
    private static let headerTimeout = Duration.seconds(10)
    /// The timeout for each later line.
    private static let readTimeout = Duration.seconds(600)
    /// The minimum interval between progress messages while an archive is read.
    private static let progressInterval = Duration.milliseconds(100)
    /// The timeout for sending the final response.
    private static let responseTimeout = Duration.seconds(10)

    func run() {
        do throws(Failure) {
            let line = try receiveLine(within: Self.headerTimeout)
            if let request = try? JSONCoding.decode(ComparisonRequest.self, from: line.utf8), request.isComparison {
                compare(request, channel)
                return channel.close()
            }
            if takeOver(channel, line) { return }
            let header = try decodeHeader(in: line)
            guard let source = channel.takeFile() else { throw .protocolError }
            var assembler = SiteAssembler(
                of: header.name, into: store, source: source.rawValue, allowsLosingPages: header.options.isForced,
                while: { [channel] in channel.isOpen })
            let site: ImportedSite
            do throws(Failure) {
                site = try receiveSite(header, source, into: &assembler)
            } catch {
                assembler.abandon(after: error.importError)
                throw error
            }
            let outcome = publish(site, header.options) { sendProgress($0) }
            assembler.close()
            respond(outcome, site)
        } catch {
            reject(error)
        }
        channel.close()
    }

    /// Rejects a connection that exceeds the session limit. It reads nothing, so it does not block.
    func rejectAsBusy() {
        respond(.rejected("Too many sites are being published right now. Try again in a minute."), within: .zero)
        channel.close()
    }

    private func decodeHeader(in line: String) throws(Failure) -> PublishRequest {
        guard var header = try? JSONCoding.decode(PublishRequest.self, from: line.utf8) else { throw .protocolError }
        header.options.origin = String(header.options.origin.prefix(PublishOptions.maxOriginLength))
        return header
    }

    /// Returns the reason to reject a folder without an index page before it is imported, or nil. A home directory sent
    /// by mistake might not even fit on the disk.
    private func earlyRejectionReason(in header: PublishRequest) -> IncompleteSiteReason? {
        guard header.lacksIndexPage == true, !header.options.isForced, header.options.startPage == nil else {
            return nil
        }
        // A host's site is checked against its current release after the import.
        guard header.options.site == nil else { return nil }
        let current = (try? store.active).flatMap { try? store.manifest($0) }
        guard let current, !PlaceholderSite.isEntireContent(of: current) else { return .indexPageMissing }
        return current.hasIndexPage ? .indexPageRemoved : nil
    }

    /// Imports the whole site. Throws if the client has disconnected by then.
    private func receiveSite(
        _ header: PublishRequest, _ source: borrowing Descriptor, into assembler: inout SiteAssembler
    ) throws(Failure) -> ImportedSite {
        let host = header.options.site.flatMap { HostName($0) }
        switch header.source {
        case .netlifyRules:
            do throws(NetlifyOffer.Failure) {
                return try NetlifyOffer.accept(into: &assembler) { translator(host, store) }
            } catch {
                switch error {
                case .refused(let reason): throw .refused(reason)
                case .importFailed(let reason): throw .importFailed(reason)
                }
            }
        case .folder, .hostFolder, .folderPart:
            try receiveFolder(into: &assembler, unless: earlyRejectionReason(in: header))
        case .archive, .hostArchive, .archivePart: try receiveArchive(source, into: &assembler)
        }
        let site: ImportedSite
        do throws(ImportError) {
            try assembler.selectStartPage(header.options.startPage, passwords: NetlifyProject.passwords(reading:))
            site = try assembler.finish(translating: translator(host, store))
        } catch { throw .importFailed(error) }
        guard channel.isOpen else { throw .disconnected }
        return site
    }

    private func receiveFolder(into assembler: inout SiteAssembler, unless rejection: IncompleteSiteReason?)
        throws(Failure)
    {
        while let line = FolderUploadLine(try receiveLine(within: Self.readTimeout)) {
            if line == .end { return }
            // Throw only at the first file, because an empty folder gets a different error.
            if case .file = line, let rejection { throw .incompleteSite(rejection) }
            do throws(ImportError) { try importEntry(line, into: &assembler) } catch { throw .importFailed(error) }
        }
        throw .protocolError
    }

    private func receiveArchive(
        _ archive: borrowing Descriptor, into assembler: inout SiteAssembler
    ) throws(Failure) {
        var nextProgressAt = MonotonicClock.now()
        do throws(ArchiveError) {
            try ArchiveImporter.read(archive.rawValue, into: &assembler, while: { [channel] in channel.isOpen }) {
                files in
                let now = MonotonicClock.now()
                guard now >= nextProgressAt else { return }
                nextProgressAt = now.advanced(by: Self.progressInterval)
                _ = sendProgress(.reading(files: files))
            }
        } catch {
            if case .importFailed(let reason) = error { throw .importFailed(reason) }
            throw .invalidArchive(error)
        }
    }

    private func importEntry(_ line: FolderUploadLine, into assembler: inout SiteAssembler) throws(ImportError) {
        switch line {
        case .file(let path):
            // Ignore a line that came without its file descriptor.
            guard let file = channel.takeFile() else { return }
            try assembler.addFile(file.rawValue, at: path)
        case .skipped(let file): try assembler.recordSkipped(file)
        case .restart: assembler.reset()
        case .end: return
        }
    }

    /// Reads the next line. Throws at end of stream, because the site is then incomplete.
    private func receiveLine(within timeout: Duration) throws(Failure) -> String {
        let line: String?
        do throws(SystemError) {
            line = try channel.receiveLine(until: MonotonicClock.now().advanced(by: timeout))
        } catch {
            throw error.code == ETIMEDOUT ? .timedOut : .protocolError
        }
        guard let line else { throw .disconnected }
        return line
    }

    /// Sends progress without blocking, or drops it if the socket buffer is full. Returns whether the client is still
    /// connected.
    private func sendProgress(_ progress: PublishProgress) -> Bool {
        if let line = try? JSONCoding.string(PublishReply(progress: progress)) {
            try? channel.send(line: line, until: .zero)
        }
        return channel.isOpen
    }

    private func respond(
        _ outcome: PublishOutcome, _ site: ImportedSite? = nil, within timeout: Duration = responseTimeout
    ) {
        let report = PublishReport(outcome, of: site)
        guard let line = try? JSONCoding.string(PublishReply(report: report)) else { return }
        try? channel.send(line: line, until: MonotonicClock.now().advanced(by: timeout))
    }

    private func reject(_ failure: Failure) {
        var reason: String
        switch failure {
        case .disconnected, .importFailed(.cancelled):
            logger.notice("a site was not published: the command ended before all of it had come")
            return
        case .refused(let text): reason = "\(text) \(PublishErrorMessage.nothingPublished)"
        case .timedOut: reason = "The upload has stalled. \(PublishErrorMessage.nothingPublished)"
        case .protocolError:
            reason =
                "The daemon doesn't understand this command. If you have just updated bramble, restart it: "
                + "`sudo systemctl restart bramble`. \(PublishErrorMessage.nothingPublished)"
        case .importFailed(let error): reason = PublishErrorMessage.text(error)
        case .invalidArchive(let error): reason = PublishErrorMessage.text(error)
        case .incompleteSite(let rejection):
            // The folder was not read, so it may hold the sources of a static site generator.
            reason =
                PublishErrorMessage.text(rejection)
                + " If these are the sources for Hugo, Jekyll or the like, build the site first, and publish the result."
        }
        if failure.isOutOfSpace, let advice = freeSpaceAdvice() { reason += " " + advice }
        logger.notice("a site was not published: \(reason)")
        respond(.rejected(reason))
    }
}
