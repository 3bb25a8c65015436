internal import Glibc
internal import LinuxPlatform
public import Settings
internal import Subprocess
internal import SystemPackage
internal import Wire

/// The file that `bramble config edit` opens. It is in a private folder, because a person may type secrets into it,
/// and is deleted with this value unless it is kept.
public struct SettingsDraft: Sendable {
    private let folder: TemporaryFolder

    /// The file's path.
    public var path: String { folder.filePath("settings.toml") }

    /// Writes `text` to a new file.
    public init(_ text: String) throws(FileEditError) {
        do throws(SystemError) { folder = try TemporaryFolder() } catch { throw FileEditError("\(error).") }
        try AtomicFileReplacement(of: path, with: Array(text.utf8)).commit()
    }

    /// Reads the file as it is now.
    public func read() throws(FileEditError) -> String { try InputFile.readSettings(path) }

    /// Leaves the file where it is when the command ends.
    public func keep() { folder.keep() }

    /// Opens the file in the user's editor, and returns when that has exited. Throws if it reports a failure.
    public func edit() async throws(FileEditError) {
        let chosen = [getenv("VISUAL"), getenv("EDITOR")].compactMap { $0.map { String(cString: $0).trimmed } }
            .first { !$0.isEmpty }
        let editor = chosen ?? "\"$(command -v editor || command -v nano || echo vi)\""
        // Standard output may be a pipe that expects JSON.
        let script = editor + " \"$@\"" + (isatty(STDOUT_FILENO) == 1 ? "" : " >&2")
        // Ctrl-C goes to the editor and to this process, which must outlive it to delete the file.
        let isSuccess = try await TerminationSignals.withSignalsIgnored { () async throws(FileEditError) in
            do {
                return try await Subprocess.run(
                    .path("/bin/sh"), arguments: ["-c", script, "sh", path], input: .currentStandardInput,
                    output: .currentStandardOutput, error: .currentStandardError
                ).terminationStatus.isSuccess
            } catch {
                throw FileEditError("can't start /bin/sh for the editor. Nothing was changed.")
            }
        }
        guard !isSuccess else { return }
        throw FileEditError(
            "the editor\(chosen.map { " (\(TerminalText.escape($0)))" } ?? "") failed, so nothing was changed. To use "
                + "another one, set EDITOR.")
    }
}
