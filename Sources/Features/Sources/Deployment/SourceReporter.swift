internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import Logging
internal import Settings

/// Writes a worker's log lines and events.
struct SourceReporter {
    let source: SourceSettings
    let context: any FeatureContext

    /// Logs the start of a build, and returns the first line of its log.
    func start(_ build: SourceBuild) -> String {
        let node = TerminalText.escape(context.node.view.configuration.node.name)
        context.logger.info("source \(source.name): building \(describe(build, id: build.head.id))")
        return "Building \(describe(build, id: build.head.id)) on \(node)."
    }

    /// Reports the end of a build.
    func finish(_ build: SourceBuild, _ outcome: SourceBuild.Outcome) {
        switch outcome {
        case .published(let revision, _):
            let verb = build.isPreview ? "has a preview of" : "has published"
            let subject = revision.subject.isEmpty ? "." : ": \(revision.subject)"
            report("The source \(source.name) \(verb) \(describe(build, id: revision.id))\(subject)")
        case .outdated:
            context.logger.info("source \(source.name): \(describe(build, id: build.head.id)) is out of date by now")
        case .failed(let failure) where failure.kind != .build:
            context.logger.info("source \(source.name): \(TerminalText.escape(failure.message))")
        case .failed(let failure): reportFailure(of: build, failure.message)
        case .rolledBack(_, _, let reason): reportFailure(of: build, reason)
        }
    }

    /// Reports that the source can't be read, or can be read again.
    func stateChanged(from old: SourceState, to new: SourceState) {
        guard old.fetchProblem != new.fetchProblem else { return }
        guard let problem = new.fetchProblem else { return report("The source \(source.name) can be read again.") }
        report("The source \(source.name) can't be read. \(problem)", isFailure: true)
    }

    private func reportFailure(of build: SourceBuild, _ reason: String) {
        let text = "The source \(source.name) can't deploy \(describe(build, id: build.head.id)). \(reason)"
        report(text, isFailure: true)
    }

    private func describe(_ build: SourceBuild, id: String) -> String {
        source.isBucket
            ? "version \(id.prefix(7))" : "commit \(id.prefix(7)) of \(TerminalText.escape(build.head.branch))"
    }

    private func report(_ text: String, isFailure: Bool = false) {
        context.logger.log(level: isFailure ? .warning : .notice, "\(TerminalText.escape(text))")
        context.events.record(.source, Self.shortened(text), level: isFailure ? .warning : .info)
    }

    /// Cuts a text that is too long for an event at the end of a word.
    private static func shortened(_ text: String) -> String {
        let (limit, ellipsis) = (ClusterEvent.maxTextLength, " ...")
        guard text.utf8.count > limit else { return text }
        let start = text.utf8.prefix(limit - ellipsis.utf8.count)
        return String(decoding: start[..<(start.lastIndex(of: 0x20) ?? start.endIndex)], as: UTF8.self) + ellipsis
    }
}
