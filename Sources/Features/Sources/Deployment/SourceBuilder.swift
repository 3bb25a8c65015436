internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import LinuxPlatform
internal import Outside
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Runs one build: fetches and imports a head, and publishes it as a site, a draft or an app's program.
final class SourceBuilder: Sendable {
    private let build: SourceBuild
    private let source: SourceSettings
    private let provider: any SourceProvider
    private let context: any FeatureContext
    private let output = Mutex(BuildLog())

    init(_ build: SourceBuild, of source: SourceSettings, provider: any SourceProvider, context: any FeatureContext) {
        (self.build, self.source, self.provider, self.context) = (build, source, provider, context)
    }

    /// The end of the output, and of Bramble's own remarks.
    var log: [UInt8] { output.withLock { $0.bytes } }

    /// Adds a line to the log.
    func note(_ line: String) { output.withLock { $0.append(line: line) } }

    /// Returns the outcome, which means nothing if the task was cancelled.
    /// - Parameter mayPublish: Decides about the result of a branch's build, given a listing that was made after it.
    func run(mayPublish: (SourceRevision, SourceListing) -> Bool) async -> SourceBuild.Outcome {
        let archive = SourceImport(source, context: context)
        defer { archive.cancel() }
        var fetched: SourceRevision?
        do throws(SourceFailure) {
            let revision = try await fetch(into: archive)
            fetched = revision
            if build.isPreview { return try await publishPreview(revision, archive) }
            let listing = try await provider.list()
            guard mayPublish(revision, listing) else { return .outdated }
            return try await publish(revision, archive)
        } catch {
            // The build script may have said it already. The message is then a sanitized copy of that line.
            let lastLine = String(BuildLog.text(of: log).split(separator: "\n").last ?? "")
            let logged = lastLine.split(separator: "bramble: ").last.map { RemoteText.sanitized(String($0)) }
            if logged != error.message { note(error.message) }
            return .failed(error.of(fetched ?? error.revision.map(Self.escaped)))
        }
    }

    private func fetch(into archive: SourceImport) async throws(SourceFailure) -> SourceRevision {
        let revision: SourceRevision
        do throws(SourceFailure) {
            revision = try await provider.fetch(
                build.head, log: { bytes in self.output.withLock { $0.append(bytes) } },
                consume: { await archive.read($0) })
        } catch {
            guard let failure = archive.failure, failure.isLocal else { throw error }
            throw SourceFailure(.build, failure.message).of(error.revision)
        }
        if let failure = archive.failure { throw SourceFailure(.build, failure.message).of(revision) }
        return Self.escaped(revision)
    }

    /// Escapes the subject, which reaches logs, events and older nodes.
    private static func escaped(_ revision: SourceRevision) -> SourceRevision {
        SourceRevision(id: revision.id, subject: TerminalText.escape(revision.subject))
    }

    private func publish(_ revision: SourceRevision, _ archive: SourceImport) async throws(SourceFailure)
        -> SourceBuild.Outcome
    {
        let origin = SourceOrigin(source.isBucket ? .bucket : .commit, id: revision.id, subject: revision.subject)
        let previous = StoredSource(source: source, node: context.node.view.node).target.live
        let options = PublishOptions(
            isForced: build.skipsChecks || !source.app.isEmpty, origin: "\(origin)", site: source.host)
        let release = try accept(await archive.publish(options))
        if !source.app.isEmpty, let reason = await waitForRollout(of: release, after: previous) {
            note(reason)
            return .rolledBack(revision, release, reason: reason)
        }
        note("Published as release \(release.short).")
        return .published(revision, release)
    }

    private func publishPreview(_ revision: SourceRevision, _ archive: SourceImport) async throws(SourceFailure)
        -> SourceBuild.Outcome
    {
        let branch = TerminalText.escape(build.head.branch)
        let origin = SourceOrigin(.preview, id: revision.id, branch: branch, subject: revision.subject)
        if let draft = build.replacedDraft { context.publisher.removePreviews([draft], of: source.host) }
        // A preview replaces nothing that visitors get, so it needs no safety checks.
        let report = await archive.publish(
            PublishOptions(isForced: true, isDraft: true, origin: "\(origin)", site: source.host))
        // A branch that gives the same site as a release needs no draft.
        if let release = archive.release,
            StoredSource(source: source, node: context.node.view.node).target.contains(release)
        {
            return .published(revision, release)
        }
        return .published(revision, try accept(report))
    }

    /// Logs a report's warnings, and returns its release.
    private func accept(_ report: PublishReport?) throws(SourceFailure) -> ReleaseID {
        var report = report
        if source.app.isEmpty { report?.offerStartPage(advice: advice(choosing:)) }
        for warning in report?.warnings ?? [] where source.app.isEmpty {
            note(BuildLog.warningPrefix + TerminalText.escape(warning))
        }
        if let text = report?.outcome.note { note(BuildLog.notePrefix + text) }
        if var reason = report?.outcome.rejectionReason {
            if !source.isBucket, reason.contains("`, and publish the folder ") {
                reason.replace("Run `", with: "Set the source's build to `")
                reason.replace("`, and publish the folder ", with: "`, and its folder to ")
            }
            // A build can succeed without making a site. `build-site` then says why.
            let lines = BuildLog.text(of: log).split(separator: "\n")
            if let cause = lines.last(where: { $0.hasPrefix("bramble: The build made no start page.") }) {
                reason = "\(RemoteText.sanitized(String(cause.trimmingPrefix("bramble: ")))) \(reason)"
            }
            let advice = "run `bramble source deploy --force \(source.name)`"
            throw SourceFailure(
                .build, reason.replacing("use --force", with: advice),
                remedy: reason.contains("use --force") ? SourceRemedy(.force) : nil)
        }
        guard let id = report?.outcome.release, let release = ReleaseID(id) else {
            throw SourceFailure(.build, "The build gave no files.")
        }
        return release
    }

    /// Says how to make the source publish `page` as its start page.
    private func advice(choosing page: StartPage) -> String {
        let (key, current) = source.isBucket ? ("prefix", source.bucket.prefix) : ("folder", source.folder)
        let folder = StartPage(current + "/" + page.path).folder
        let rename = "rename it to index.html"
        guard !page.folder.isEmpty else { return rename }
        return (page.isIndex ? "" : rename + ", and ") + "publish only \(folder): "
            + "run `bramble config set source.\(source.name).\(key) \(ShellWord.quoted(folder))`"
    }

    /// Waits while the nodes change to an app's program. Returns the reason if they have rolled it back.
    private func waitForRollout(of release: ReleaseID, after previous: ReleaseID?) async -> String? {
        let deadline = MonotonicClock.now().advanced(by: .seconds(600))
        // The nodes that have rejected a release are known a little after its rollback. And until the rollback, a
        // rejection may be that of an earlier attempt.
        var pollsToConfirm = 8
        while MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(500)) {
            guard let report = GetStatus.output(of: await context.operations.execute(GetStatus(), as: .root))
            else { continue }
            let progress = RolloutProgress(of: source.app, release.short, after: previous?.short, in: report)
            switch progress.state {
            case .inProgress: continue
            case .live, .superseded: return nil
            case .failed:
                pollsToConfirm -= 1
                guard pollsToConfirm == 0 else { continue }
                // Without a node that has rejected it, a person has rolled back.
                return progress.failedNodes.isEmpty ? nil : progress.text.asSentence
            }
        }
        return nil
    }
}
