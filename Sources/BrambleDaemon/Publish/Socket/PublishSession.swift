internal import Archives
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Wire

/// Publishes what has come in, tells how far it is, and answers when it is live, or why it is not. It may take its time; any
/// thread may tell, and hears whether anybody listens.
typealias Publish =
    @Sendable (_ site: ImportedSite, _ wish: PublishWish, _ tell: @escaping @Sendable (PublishProgress) -> Bool) ->
    PublishOutcome

/// Shows a command what is in releases. It may take its time.
typealias Compare = @Sendable (_ wish: ComparisonWish, _ channel: UnixChannel) -> Void

/// One command that publishes a site, or looks at releases, from its first word to the answer. On a thread of its own.
struct PublishVisit {
    /// Why a visit ends before there is a site.
    enum Failure: Error {
        /// Nobody is there any more who would want it published.
        case gone
        /// Nothing came for a long time.
        case silent
        /// What came is not what a command of this version says.
        case garbled
        case refused(ImportError)
        case unusable(ArchiveError)
        /// A guard stands against it.
        case unwanted(SiteGuard)

        /// What the store is to know of it.
        var fault: ImportError? { if case .refused(let error) = self { error } else { nil } }

        var isLackOfRoom: Bool {
            switch self {
            case .refused(.store(.noSpace)), .unusable(.refused(.store(.noSpace))): true
            default: false
            }
        }
    }

    let channel: UnixChannel
    let store: ObjectStore
    let publish: Publish
    let compare: Compare
    /// What to remove from a full disk, for people.
    let adviseOnRoom: @Sendable () -> String?
    let logger: Logger

    /// How long a command may take for its first line, and then between two.
    private static let patience = (opening: Duration.seconds(10), reading: Duration.seconds(600))
    /// Between two words on how far an archive has been read.
    private static let pause = Duration.milliseconds(100)
    /// How long the last line may take to go out.
    private static let farewell = Duration.seconds(10)

    func run() {
        do throws(Failure) {
            let line = try receiveLine(for: Self.patience.opening)
            if let wish = try? JSONText.decode(ComparisonWish.self, from: line.utf8), wish.isOne {
                compare(wish, channel)
                return channel.close()
            }
            let opening = try opening(in: line)
            guard let source = channel.takeFile() else { throw .garbled }
            var assembly = SiteAssembly(
                of: opening.name, into: store, source: source.number, mayLosePages: opening.wish.isForced,
                while: { [channel] in channel.isOpen })
            let site: ImportedSite
            do throws(Failure) {
                site = try receive(opening, source, into: &assembly)
            } catch {
                assembly.abandon(after: error.fault)
                throw error
            }
            let outcome = publish(site, opening.wish) { tell($0) }
            assembly.end()
            answer(outcome, site)
        } catch {
            refuse(error)
        }
        channel.close()
    }

    /// For one too many. Without a word of what came, so this takes no time.
    func turnAway() {
        answer(.refused("Too many sites are being published right now. Try again in a minute."), waiting: .zero)
        channel.close()
    }

    private func opening(in line: String) throws(Failure) -> PublishOpening {
        guard var opening = try? JSONText.decode(PublishOpening.self, from: line.utf8) else { throw .garbled }
        opening.wish.origin = String(opening.wish.origin.prefix(PublishWish.longestOrigin))
        return opening
    }

    /// What is against a folder that shows at first sight that it is no site: somebody's home may have more files than fit on a card.
    private func objection(to opening: PublishOpening) -> SiteGuard? {
        guard opening.lacksFirstPage == true, !opening.wish.isForced else { return nil }
        // What its host shows now is looked at when all of it has come.
        guard opening.wish.site == nil else { return nil }
        let current = (try? store.active).flatMap { try? store.manifest($0) }
        guard let current, !PackagedSite.isAll(of: current) else { return .noFirstPage }
        return SiteGuard.hasFirstPage(current) ? .noIndexPage : nil
    }

    /// The site, when all of it has come and somebody still waits for it.
    private func receive(
        _ opening: PublishOpening, _ source: borrowing Descriptor, into assembly: inout SiteAssembly
    ) throws(Failure) -> ImportedSite {
        switch opening.source {
        case .folder, .hostFolder: try receiveFolder(into: &assembly, unless: objection(to: opening))
        case .archive, .hostArchive: try receiveArchive(source, into: &assembly)
        }
        let site: ImportedSite
        do throws(ImportError) { site = try assembly.finish() } catch { throw .refused(error) }
        guard channel.isOpen else { throw .gone }
        return site
    }

    private func receiveFolder(into assembly: inout SiteAssembly, unless objection: SiteGuard?) throws(Failure) {
        while let line = FolderLine(try receiveLine(for: Self.patience.reading)) {
            if line == .end { return }
            // An empty folder has another answer.
            if case .file = line, let objection { throw .unwanted(objection) }
            do throws(ImportError) { try take(line, into: &assembly) } catch { throw .refused(error) }
        }
        throw .garbled
    }

    private func receiveArchive(
        _ archive: borrowing Descriptor, into assembly: inout SiteAssembly
    ) throws(Failure) {
        var nextAt = MonotonicClock.now()
        do throws(ArchiveError) {
            try ArchiveImport.read(archive.number, into: &assembly, while: { [channel] in channel.isOpen }) { files in
                let now = MonotonicClock.now()
                guard now >= nextAt else { return }
                nextAt = now.advanced(by: Self.pause)
                _ = tell(.reading(files: files))
            }
        } catch {
            if case .refused(let reason) = error { throw .refused(reason) }
            throw .unusable(error)
        }
    }

    private func take(_ line: FolderLine, into assembly: inout SiteAssembly) throws(ImportError) {
        switch line {
        case .file(let path):
            // Without its file, a line says nothing.
            guard let file = channel.takeFile() else { return }
            try assembly.take(file.number, at: path)
        case .leftOut(let file): try assembly.leaveOut(file)
        case .startAgain: assembly.startAgain()
        case .end: return
        }
    }

    /// The next line. Where the connection ends before the site does, there is no site.
    private func receiveLine(for patience: Duration) throws(Failure) -> String {
        let line: String?
        do throws(SystemError) {
            line = try channel.receiveLine(until: MonotonicClock.now().advanced(by: patience))
        } catch {
            throw error.code == ETIMEDOUT ? .silent : .garbled
        }
        guard let line else { throw .gone }
        return line
    }

    /// Whether anybody is still there. Progress is told if there is room for it: whoever does not listen holds nobody up.
    private func tell(_ progress: PublishProgress) -> Bool {
        if let line = try? JSONText.text(PublishReply(progress: progress)) {
            try? channel.send(line: line, until: .zero)
        }
        return channel.isOpen
    }

    private func answer(
        _ outcome: PublishOutcome, _ site: ImportedSite? = nil, waiting patience: Duration = farewell
    ) {
        let report = PublishReport(outcome, of: site)
        guard let line = try? JSONText.text(PublishReply(report: report)) else { return }
        try? channel.send(line: line, until: MonotonicClock.now().advanced(by: patience))
    }

    private func refuse(_ failure: Failure) {
        var reason: String
        switch failure {
        case .gone, .refused(.stopped):
            logger.notice("a site was not published: the command ended before all of it had come")
            return
        case .silent: reason = "Nothing came for a long time. \(PublishRefusal.unaffected)"
        case .garbled:
            reason =
                "The daemon doesn't understand this command. If you have just updated bramble, restart it: "
                + "`sudo systemctl restart bramble`. \(PublishRefusal.unaffected)"
        case .refused(let error): reason = PublishRefusal.text(error)
        case .unusable(let error): reason = PublishRefusal.text(error)
        case .unwanted(let objection):
            // The folder wasn't read, so nobody knows whether it holds a generator's sources.
            reason =
                PublishRefusal.text(objection)
                + " If these are the sources for Hugo, Jekyll or the like, build the site first, and publish the result."
        }
        if failure.isLackOfRoom, let advice = adviseOnRoom() { reason += " " + advice }
        logger.notice("a site was not published: \(reason)")
        answer(.refused(reason))
    }
}
