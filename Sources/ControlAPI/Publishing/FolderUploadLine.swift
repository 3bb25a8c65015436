public import Releases

/// What a command says of a folder whose files it hands over, a line each. It is no JSON but for what is rare: a site may have
/// a hundred thousand files.
public enum FolderUploadLine: Equatable {
    /// A file at this path, which comes open with the line.
    case file(path: String)
    /// Something that the site does without.
    case skipped(SkippedFile)
    /// All that came before is to be forgotten.
    case restart
    /// That was all of it.
    case end

    /// The line without its end.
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

    /// Nil for a line that is none of these.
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
