public import Releases

/// What a command says of a folder whose files it hands over, a line each. It is no JSON but for what is rare: a site may have
/// a hundred thousand files.
public enum FolderLine: Equatable {
    /// A file at this path, which comes open with the line.
    case file(path: String)
    /// Something that the site does without.
    case leftOut(SkippedFile)
    /// All that came before is to be forgotten.
    case startAgain
    /// That was all of it.
    case end

    /// The line without its end.
    public var text: String {
        get throws {
            switch self {
            case .file(let path): "file " + OneLine.escape(path)
            case .leftOut(let file): "left " + (try JSONText.text(file))
            case .startAgain: "again"
            case .end: "end"
            }
        }
    }

    /// Nil for a line that is none of these.
    public init?(_ text: String) {
        if text.hasPrefix("file ") {
            self = .file(path: OneLine.unescape(text.dropFirst(5)))
        } else if text.hasPrefix("left ") {
            guard let file = try? JSONText.decode(SkippedFile.self, from: text.dropFirst(5).utf8) else { return nil }
            self = .leftOut(file)
        } else if text == "again" {
            self = .startAgain
        } else if text == "end" {
            self = .end
        } else {
            return nil
        }
    }
}
