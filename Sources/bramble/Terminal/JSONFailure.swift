import ArgumentParser
import ControlAPI
import Synchronization

/// What a command with `--json` prints when it fails before it has a result, so that scripts always get JSON.
struct JSONFailure: Encodable {
    let ok = false
    let error: String
    /// For the commands that publish: their refusals have this form.
    let outcome: PublishOutcome?

    /// Prints it, unless nobody has asked for JSON, or the command has printed its own.
    static func print(_ error: any Error) {
        let arguments = CommandLine.arguments.dropFirst().prefix { $0 != "--" }
        let (hasPrinted, notes) = Output.history.withLock { $0 }
        guard arguments.contains("--json"), !hasPrinted, Bramble.exitCode(for: error) != .success else { return }
        let lines = notes.map { String($0.trimmingPrefix("bramble: ")) } + [Bramble.message(for: error)]
        let reason = lines.filter { !$0.isEmpty }.joined(separator: " ")
        let isPublishing = arguments.first == "publish" || arguments.starts(with: ["app", "publish"])
        let failure = JSONFailure(error: reason, outcome: isPublishing ? .rejected(reason) : nil)
        if let text = try? JSONCoding.string(failure) { Output.writeLine(text) }
    }
}

/// A publication's report as JSON. A refusal has `ok` and `error` besides, like that of every other command.
struct PublishReportJSON: Encodable {
    let report: PublishReport

    private enum Key: String, CodingKey { case ok, error }

    func encode(to encoder: any Encoder) throws {
        try report.encode(to: encoder)
        guard let refusal = report.outcome.refusal else { return }
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(false, forKey: .ok)
        try container.encode(refusal, forKey: .error)
    }
}
