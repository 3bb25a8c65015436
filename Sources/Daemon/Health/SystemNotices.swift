internal import LinuxPlatform
internal import Settings

/// Messages from the operating system to the user, such as that the SD card had to be reinitialized or that the machine
/// keeps resetting. Each is a file whose text appears in the node's status while the file exists.
struct SystemNotices: Sendable {
    /// An in-memory directory, so that every boot starts without notices.
    var directory = "/run/bramble-notices"

    /// Limits on the number of notices and on the bytes of each, to keep the status readable.
    static let maxCount = 8
    static let maxLength = 400

    /// Whether a notice says that the node's data was unreadable, or that the node started without it.
    var reportsDataLoss: Bool { Directory.names(in: directory).contains(where: ["data", "data-missing"].contains) }

    /// Whether the card has failed, so that writes to the data folder succeed but only go to memory.
    var isDataInMemory: Bool {
        Directory.names(in: directory).contains(where: ["data-unwritten", "data-missing"].contains)
    }

    /// Whether a notice is about a lasting fault. The others stay until the next boot, although everything works.
    var isSerious: Bool { !Set(Directory.names(in: directory)).isSubset(of: ["data-size", "data-mended", "password"]) }

    /// Returns the notices, one line each, sorted by file name. Unreadable files are skipped.
    func read() -> [String] {
        Directory.names(in: directory).sorted().prefix(Self.maxCount).compactMap { name in
            guard let bytes = try? WholeFile.read("\(directory)/\(name)", limit: Self.maxLength) else { return nil }
            let lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
            let text = lines.joined(separator: " ")
            return text.isEmpty ? nil : TerminalText.escape(text)
        }
    }
}
