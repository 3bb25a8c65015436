internal import Archives
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Wire

/// Publishes what has come in, tells how far it is, and answers when it is live, or why it is not. It may take its time; any
/// thread may tell, and hears whether anybody listens.
typealias PublishHandler =
    @Sendable (_ site: ImportedSite, _ wish: PublishOptions, _ tell: @escaping @Sendable (PublishProgress) -> Bool) ->
    PublishOutcome

/// Shows a command what is in releases. It may take its time.
typealias CompareHandler = @Sendable (_ wish: ComparisonRequest, _ channel: UnixChannel) -> Void

/// One command that publishes a site, or looks at releases, from its first word to the answer. On a thread of its own.
struct PublishSession {
    /// Why a visit ends before there is a site.
    enum Failure: Error {
        /// Nobody is there any more who would want it published.
        case disconnected
        /// Nothing came for a long time.
        case timedOut
        /// What came is not what a command of this version says.
        case protocolError
        case importFailed(ImportError)
        case invalidArchive(ArchiveError)
        /// A guard stands against it.
        case blockedByGuard(IncompleteSiteReason)

        /// What the store is to know of it.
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
    /// What to remove from a full disk, for people.
    let freeSpaceAdvice: @Sendable () -> String?
    let logger: Logger

    /// How long a command may take for its first line, and then between two.
    private static let timeouts = (opening: Duration.seconds(10), reading: Duration.seconds(600))
    /// Between two words on how far an archive has been read.
    private static let progressInterval = Duration.milliseconds(100)
    /// How long the last line may take to go out.
    private static let responseTimeout = Duration.seconds(10)

    func run() {
        do throws(Failure) {
            let line = try receiveLine(within: Self.timeouts.opening)
            if let request = try? JSONCoding.decode(ComparisonRequest.self, from: line.utf8), request.isComparison {
                compare(request, channel)
                return channel.close()
            }
            let header = try decodeHeader(in: line)
            guard let source = channel.takeFile() else { throw .protocolError }
            var assembly = SiteAssembler(
                of: header.name, into: store, source: source.rawValue, allowsLosingPages: header.wish.isForced,
                while: { [channel] in channel.isOpen })
            let site: ImportedSite
            do throws(Failure) {
                site = try receiveSite(header, source, into: &assembly)
            } catch {
                assembly.abandon(after: error.importError)
                throw error
            }
            let outcome = publish(site, header.wish) { sendProgress($0) }
            assembly.close()
            respond(outcome, site)
        } catch {
            reject(error)
        }
        channel.close()
    }

    /// For one too many. Without a word of what came, so this takes no time.
    func rejectAsBusy() {
        respond(.rejected("Too many sites are being published right now. Try again in a minute."), within: .zero)
        channel.close()
    }

    private func decodeHeader(in line: String) throws(Failure) -> PublishRequest {
        guard var header = try? JSONCoding.decode(PublishRequest.self, from: line.utf8) else { throw .protocolError }
        header.wish.origin = String(header.wish.origin.prefix(PublishOptions.maxOriginLength))
        return header
    }

    /// What is against a folder that shows at first sight that it is no site: somebody's home may have more files than fit on a card.
    private func earlyGuardViolation(in header: PublishRequest) -> IncompleteSiteReason? {
        guard header.lacksFirstPage == true, !header.wish.isForced else { return nil }
        // What its host shows now is looked at when all of it has come.
        guard header.wish.site == nil else { return nil }
        let current = (try? store.active).flatMap { try? store.manifest($0) }
        guard let current, !PackagedSite.isEntireContent(of: current) else { return .indexPageMissing }
        return IncompleteSiteReason.hasIndexPage(current) ? .indexPageRemoved : nil
    }

    /// The site, when all of it has come and somebody still waits for it.
    private func receiveSite(
        _ header: PublishRequest, _ source: borrowing Descriptor, into assembly: inout SiteAssembler
    ) throws(Failure) -> ImportedSite {
        switch header.source {
        case .folder, .hostFolder: try receiveFolder(into: &assembly, unless: earlyGuardViolation(in: header))
        case .archive, .hostArchive: try receiveArchive(source, into: &assembly)
        }
        let site: ImportedSite
        do throws(ImportError) { site = try assembly.finish() } catch { throw .importFailed(error) }
        guard channel.isOpen else { throw .disconnected }
        return site
    }

    private func receiveFolder(into assembly: inout SiteAssembler, unless violation: IncompleteSiteReason?)
        throws(Failure)
    {
        while let line = FolderUploadLine(try receiveLine(within: Self.timeouts.reading)) {
            if line == .end { return }
            // An empty folder has another answer.
            if case .file = line, let violation { throw .blockedByGuard(violation) }
            do throws(ImportError) { try importEntry(line, into: &assembly) } catch { throw .importFailed(error) }
        }
        throw .protocolError
    }

    private func receiveArchive(
        _ archive: borrowing Descriptor, into assembly: inout SiteAssembler
    ) throws(Failure) {
        var nextProgressAt = MonotonicClock.now()
        do throws(ArchiveError) {
            try ArchiveImporter.read(archive.rawValue, into: &assembly, while: { [channel] in channel.isOpen }) {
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

    private func importEntry(_ line: FolderUploadLine, into assembly: inout SiteAssembler) throws(ImportError) {
        switch line {
        case .file(let path):
            // Without its file, a line says nothing.
            guard let file = channel.takeFile() else { return }
            try assembly.addFile(file.rawValue, at: path)
        case .skipped(let file): try assembly.recordSkipped(file)
        case .restart: assembly.reset()
        case .end: return
        }
    }

    /// The next line. Where the connection ends before the site does, there is no site.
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

    /// Whether anybody is still there. Progress is told if there is room for it: whoever does not listen holds nobody up.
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
        case .timedOut: reason = "Nothing came for a long time. \(PublishErrorMessage.nothingPublished)"
        case .protocolError:
            reason =
                "The daemon doesn't understand this command. If you have just updated bramble, restart it: "
                + "`sudo systemctl restart bramble`. \(PublishErrorMessage.nothingPublished)"
        case .importFailed(let error): reason = PublishErrorMessage.text(error)
        case .invalidArchive(let error): reason = PublishErrorMessage.text(error)
        case .blockedByGuard(let violation):
            // The folder wasn't read, so nobody knows whether it holds a generator's sources.
            reason =
                PublishErrorMessage.text(violation)
                + " If these are the sources for Hugo, Jekyll or the like, build the site first, and publish the result."
        }
        if failure.isOutOfSpace, let advice = freeSpaceAdvice() { reason += " " + advice }
        logger.notice("a site was not published: \(reason)")
        respond(.rejected(reason))
    }
}
