import ArgumentParser
import ControlAPI
import OperatorTools
import Synchronization

/// The error that a command with `--json` prints if it fails without a result, so that scripts always get JSON.
struct JSONFailure: Encodable {
    let ok = false
    let error: String
    /// Set for the publish commands, to match the format of their rejections.
    let outcome: PublishOutcome?

    /// Prints `error` as JSON, unless `--json` is absent or the command has already written to standard output.
    static func printIfRequested(_ error: any Error) {
        let arguments = CommandLine.arguments.dropFirst().prefix { $0 != "--" }
        let (hasWrittenOutput, diagnostics) = Output.history.withLock { $0 }
        guard arguments.contains("--json"), !hasWrittenOutput, Bramble.exitCode(for: error) != .success else { return }
        let lines = diagnostics.map { String($0.trimmingPrefix("bramble: ")) } + [Bramble.message(for: error)]
        let reason = lines.filter { !$0.isEmpty }.joined(separator: " ")
        let isPublishing = arguments.first == "publish" || arguments.starts(with: ["app", "publish"])
        let failure = JSONFailure(error: reason, outcome: isPublishing ? .rejected(reason) : nil)
        if let text = try? JSONCoding.string(failure) { Output.writeLine(text) }
    }
}
