internal import LinuxPlatform
internal import Settings

/// What the system around the daemon wants people to know: that the card had to be made anew, that it resets itself again and
/// again. Each is a file in a directory of the system's, whose text is shown wherever the node tells of itself, for as long
/// as the file is there.
struct SystemNotices: Sendable {
    /// In memory, so that each start begins without any.
    var directory = "/run/bramble-notices"

    /// As many as a person reads, and as long.
    static let maxCount = 8
    static let maxLength = 400

    /// Whether one of them is about the node's data: they could not be read, or it began anew without them.
    var reportsDataLoss: Bool { Directory.names(in: directory).contains("data") }

    /// The texts, in the order of the files' names, each on one line. A file that can't be read says nothing.
    func read() -> [String] {
        Directory.names(in: directory).sorted().prefix(Self.maxCount).compactMap { name in
            guard let bytes = try? WholeFile.read("\(directory)/\(name)", limit: Self.maxLength) else { return nil }
            let lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
            let text = lines.joined(separator: " ")
            return text.isEmpty ? nil : TerminalText.escape(text)
        }
    }
}
