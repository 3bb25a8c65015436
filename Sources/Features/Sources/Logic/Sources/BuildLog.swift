internal import JobCoordination

/// The end of a build's output, in bounded memory.
public struct BuildLog: Sendable {
    /// The max size of the stored log, in bytes.
    public static let maxSize = JobState.maxByteCount
    private static let omission = Array("[The start of the log is left out.]\n".utf8)

    private var tail: [UInt8] = []

    /// Creates an empty log.
    public init() {}

    /// Adds output.
    public mutating func append(_ bytes: [UInt8]) {
        tail += bytes.suffix(2 * Self.maxSize)
        if tail.count > 4 * Self.maxSize { tail.removeFirst(tail.count - 2 * Self.maxSize) }
    }

    /// Adds a line of Bramble's own.
    public mutating func append(line: String) {
        append((tail.last ?? 0x0A == 0x0A ? [] : [0x0A]) + line.utf8 + [0x0A])
    }

    /// The start of a line with a warning about the published files.
    public static let warningPrefix = "Warning about the site: "
    /// The start of the line that says what the published site still needs.
    public static let notePrefix = "Note about the site: "

    /// Returns the rest of each line of a stored log that has this prefix. They are untrusted.
    public static func lines(after prefix: String, in bytes: [UInt8]) -> [String] {
        bytes.split(separator: 0x0A).filter { $0.starts(with: prefix.utf8) }.map {
            String(decoding: $0.dropFirst(prefix.utf8.count), as: UTF8.self)
        }
    }

    /// The log to store. If it is cut, it starts with a note and a whole line.
    public var bytes: [UInt8] {
        guard tail.count > Self.maxSize else { return tail }
        let end = tail.suffix(Self.maxSize - Self.omission.count)
        let lineStart = end.prefix(Self.maxSize / 4).firstIndex(of: 0x0A).map { $0 + 1 }
        return Self.omission + end[(lineStart ?? end.startIndex)...]
    }

    /// Returns a stored log as text, without colour sequences, carriage returns and tabs. It is still untrusted.
    public static func text(of bytes: [UInt8]) -> String {
        var (rest, plain) = (bytes[...], [UInt8]())
        while let byte = rest.popFirst() {
            switch byte {
            case 0x1B where rest.first == UInt8(ascii: "["):
                rest = rest.dropFirst().drop { (0x20..<0x40).contains($0) }.dropFirst()
            case 0x0D: if rest.first != 0x0A { plain.append(0x0A) }
            case 0x09: plain += [0x20, 0x20]
            default: plain.append(byte)
            }
        }
        return String(decoding: plain, as: UTF8.self)
    }
}
