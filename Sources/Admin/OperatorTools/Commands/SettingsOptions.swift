package import ArgumentParser
package import ControlAPI
internal import Settings

/// `--json` and the daemon's options, with helpers that change the cluster's settings and print results.
package struct SettingsOptions: ParsableArguments {
    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    package var json = false

    @OptionGroup package var daemon: DaemonOptions

    package init() {}

    /// Sends a request, and returns the part of the reply that answers it.
    package func fetch<Value>(_ part: KeyPath<ControlReply, Value?>, _ request: SettingsRequest) throws -> Value {
        try daemon.send(request, for: part, timeout: request.timeout)
    }

    /// Prints a result as JSON if that was asked for, and else as text.
    package func print<Value: Encodable>(_ value: Value, as text: (Value) -> String) throws {
        Output.write(json ? try JSONCoding.string(value) + "\n" : text(value))
    }

    /// Prints a result that may be a failure, which the JSON then includes. A failure throws exit code 1.
    package func print(_ value: some Encodable, text: String, failure: String?) throws {
        if json { try Output.writeJSON(value, failure: failure) } else { Output.write(text) }
        if failure != nil { throw ExitCode(1) }
    }

    /// Makes a change, and prints where it is in force.
    package func change(_ request: SettingsRequest) throws {
        try print(try fetch(\.change, request), as: SettingsText.change)
    }
}

/// The `--undo-after` option, which makes a change provisional.
package struct UndoAfterOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "Undo the change after this time, from 1s to 60min, unless you run `bramble config keep`.",
            valueName: "time"), transform: Self.parse)
    package var undoAfter: UInt16?

    package init() {}

    /// Returns the request, as a provisional change if the option is given.
    package func applied(to request: SettingsRequest) -> SettingsRequest {
        undoAfter.flatMap { SettingsUpdate(request, undoAfter: $0) }.map(SettingsRequest.update) ?? request
    }

    private static func parse(_ text: String) throws -> UInt16 {
        let seconds = DurationFormat.parse(text).flatMap { UInt16(exactly: $0.components.seconds) }
        guard let seconds, (1...SettingsUpdate.maxUndoAfter).contains(seconds) else {
            throw ValidationError("Write a time from 1s to 60min, such as 60s.")
        }
        return seconds
    }
}

extension SettingsRequest.Document {
    /// Reads the file at `path`, or standard input for `-`. If that fails, prints why and throws exit code 1.
    package static func read(_ path: String) throws -> Self {
        return try Output.reportingErrors {
            Self(try InputFile.readSettings(path), name: path == "-" ? "standard input" : path)
        }
    }
}
