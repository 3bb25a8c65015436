internal import Deploying
internal import FeatureKit
internal import Releases
internal import Settings
internal import Wire

/// Builds the sources' part of the status from the shared records, so that all nodes show the same.
enum SourceStatusBuilder {
    /// The status of each source.
    static func statuses(_ view: NodeView) -> [SourceStatus] {
        view.configuration.sources.map { status(StoredSource(source: $0, node: view.node)) }
    }

    private static func status(_ stored: StoredSource) -> SourceStatus {
        let (source, state, target) = (stored.source, stored.state, stored.target)
        var status = SourceStatus(name: source.name, address: source.address)
        let branches = source.isBucket ? [] : [source.branch, SourceSetup.Record(stored[.setup]).branch]
        status.branch = branches.first { !$0.isEmpty }
        status.hugoVersion = HugoVersion(source.hugoVersion)?.description
        (status.site, status.app) = (source.site?.description, source.app.isEmpty ? nil : source.app)
        status.webhook = source.webhookSecret.isEmpty ? nil : SourceStatus.webhookPath(of: source.name)
        status.published = state.published.map { commit($0.revision, time: $0.time) }
        status.commit = state.attempt.map { commit($0.revision, time: $0.time) } ?? status.published
        status.state = summary(of: state, target: target)
        (status.problem, status.remedy) = (problem(of: state, source), state.remedy)
        let log = status.state == .live ? stored[.log] ?? [] : []
        status.note = BuildLog.lines(after: BuildLog.notePrefix, in: log).last.map(TerminalText.escape)
        let warnings = BuildLog.lines(after: BuildLog.warningPrefix, in: log)
        status.warnings = warnings.isEmpty ? nil : warnings.map(TerminalText.escape)
        status.finishedRequest = state.finishedRequest == 0 ? nil : state.finishedRequest
        let previews = stored.previews.entries.map { preview($0, target: target) }
        status.previews = previews.isEmpty ? nil : previews
        return status
    }

    private static func summary(of state: SourceState, target: SourceTarget) -> SourceStatus.State {
        if state.fetchProblem != nil { return .unreachable }
        if let attempt = state.attempt {
            return attempt.isRunning ? .building : state.buildProblem == nil ? .waiting : .failed
        }
        // A request to deploy clears the attempt before its own build begins.
        guard let published = state.published, state.finishedRequest >= state.startedRequest else { return .waiting }
        if target.live == published.release { return .live }
        return published.wasReplaced || target.contains(published.release) ? .replaced : .waiting
    }

    private static func problem(of state: SourceState, _ source: SourceSettings) -> String? {
        let unchanged = "\(source.app.isEmpty ? "The site" : "The app") stays as it is."
        if let problem = state.fetchProblem {
            return TerminalText.escape(
                "The source \(source.name) can't be read. \(problem) \(unchanged) Bramble keeps trying.")
        }
        guard let problem = state.buildProblem else { return nil }
        let next =
            state.attempt?.isExhausted == true && state.attempt?.isRunning == false
            ? "Bramble waits for the next \(source.isBucket ? "change" : "commit"), or for `bramble source deploy "
                + "\(source.name)`." : "Bramble tries again."
        return TerminalText.escape(
            "The last build of the source \(source.name) has failed. \(problem) \(unchanged) \(next) "
                + "`bramble source log \(source.name)` shows the output.")
    }

    private static func commit(_ revision: SourceRevision, time: UInt64) -> SourceStatus.Commit {
        SourceStatus.Commit(id: revision.id, subject: revision.subject, time: time == 0 ? nil : time)
    }

    private static func preview(_ entry: PreviewQueue.Entry, target: SourceTarget) -> SourceStatus.Preview {
        let draft = entry.release.flatMap { target.previews.contains($0) ? $0 : nil }
        let state: SourceStatus.State =
            switch entry.phase {
            case .waiting: .waiting
            case .building: .building
            case .failed: .failed
            case .built: draft == nil ? .replaced : .live
            }
        return SourceStatus.Preview(
            branch: entry.head.branch, state: state, commit: entry.head.id, release: draft?.description)
    }
}
