public import Releases

/// A line that a command sends while passing a folder's files to the daemon. Only the rare lines use JSON, because a
/// site may have a hundred thousand files.
public enum FolderUploadLine: Equatable {
    /// A file's path; its open file descriptor is passed with the line.
    case file(path: String)
    /// A file that is left out of the site.
    case skipped(SkippedFile)
    /// Discards all previous lines.
    case restart
    /// The end of the list.
    case end

    /// The encoded line, without the newline.
    public var text: String {
        get throws {
            switch self {
            case .file(let path): "file " + LineEscaping.escape(path)
            case .skipped(let file): "left " + (try JSONCoding.string(file))
            case .restart: "again"
            case .end: "end"
            }
        }
    }

    /// Parses a line; nil if it is malformed.
    public init?(_ text: String) {
        if text.hasPrefix("file ") {
            self = .file(path: LineEscaping.unescape(text.dropFirst(5)))
        } else if text.hasPrefix("left ") {
            guard let file = try? JSONCoding.decode(SkippedFile.self, from: text.dropFirst(5).utf8) else { return nil }
            self = .skipped(file)
        } else if text == "again" {
            self = .restart
        } else if text == "end" {
            self = .end
        } else {
            return nil
        }
    }
}
