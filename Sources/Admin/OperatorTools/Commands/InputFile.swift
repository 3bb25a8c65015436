internal import Glibc
internal import LinuxPlatform
public import Settings

/// Reads a small text file named on the command line; `-` means standard input.
public enum InputFile {
    /// Reads the whole file. Throws if it is missing, is not text, or is larger than 64 KiB.
    public static func readText(_ path: String) throws(FileEditError) -> String {
        let bytes = try read(path, limit: maxBytes + 1)
        guard bytes.count <= maxBytes, let text = EncodedText(bytes)?.text, !text.utf8.contains(0) else {
            throw FileEditError("\(path) isn't a small text file. Is it the right one?")
        }
        if bytes.isEmpty, path == "-" {
            throw FileEditError("standard input is empty. Did the command before this one fail?")
        }
        return text
    }

    /// Reads a file that must have exactly one line, and returns that line without its newline.
    public static func readSingleLine(_ path: String) throws(FileEditError) -> String {
        let lines = try readText(path).split(whereSeparator: \.isNewline)
        guard lines.count == 1, let line = lines.first else {
            throw FileEditError(
                "\(path) \(lines.isEmpty ? "is empty" : "has \(lines.count) lines"). It must have one line.")
        }
        return String(line)
    }

    /// Reads a settings document, with the encodings and the limit of `bramble.toml`. Throws if it is blank, because
    /// that is more often an accident than the wish to reset all settings.
    public static func readSettings(_ path: String) throws(FileEditError) -> String {
        let (bytes, name) = (try read(path, limit: ConfigurationFile.maxSize + 1), displayName(path))
        let text = EncodedText(bytes)?.text
        guard max(bytes.count, text?.utf8.count ?? 0) <= ConfigurationFile.maxSize else {
            throw FileEditError(
                "\(name) is larger than \(ConfigurationFile.maxSize >> 20) MiB, so it isn't a settings file.")
        }
        guard let text, !text.utf8.contains(0) else {
            throw FileEditError("\(name) isn't UTF-8 text. Save it with UTF-8 encoding.")
        }
        guard !text.allSatisfy(\.isWhitespace) else {
            throw FileEditError(
                "\(name) is empty, so nothing was changed. To reset all settings, write only a comment into it.")
        }
        return text
    }

    private static func displayName(_ path: String) -> String { path == "-" ? "standard input" : path }

    private static func read(_ path: String, limit: Int) throws(FileEditError) -> [UInt8] {
        do throws(SystemError) {
            return try WholeFile.read(try open(path), as: displayName(path), limit: limit)
        } catch {
            throw FileEditError("\(error).")
        }
    }

    private static func open(_ path: String) throws(SystemError) -> Descriptor {
        if path == "-" { return try Descriptor(dup(STDIN_FILENO), "read standard input") }
        // No O_NONBLOCK: a user who names a pipe has a writer at its other end, so wait for it.
        return try Descriptor(Glibc.open(path, O_RDONLY | O_CLOEXEC), "read \(path)")
    }

    private static let maxBytes = 1 << 16
}
