/// An error in decoding or building a manifest.
public struct ManifestError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The kind of error.
    public enum Reason: Equatable, Sendable {
        /// The first line is not a manifest header.
        case badHeader
        /// The manifest has an unsupported format version.
        case unknownVersion
        /// The text is longer than ``Manifest/maximumEncodedBytes``.
        case tooLarge
        /// There are more than ``Manifest/maximumEntries`` entries.
        case tooManyEntries
        /// The count in the header doesn't match the number of entries.
        case wrongCount
        /// The last line has no terminating newline.
        case missingFinalNewline
        /// A line is not a hash, a size and a path separated by single spaces.
        case badLine
        /// The hash is not 64 lower-case hexadecimal digits.
        case badHash
        /// The size is not a plain decimal number below 2^63.
        case badSize
        /// The path's escaping is malformed or not canonical.
        case badEscape
        /// The path is not UTF-8.
        case notUTF8
        /// The path is longer than ``Manifest/maximumPathBytes``.
        case pathTooLong
        /// The path starts with a slash.
        case absolutePath
        /// The path is empty, ends with a slash or has two slashes in a row.
        case emptyComponent
        /// A component of the path is `.` or `..`.
        case dotComponent
        /// The path has a NUL byte.
        case nulByte
        /// The path sorts before the previous one.
        case unsorted
        /// The path is the same as the one before it.
        case duplicate
    }

    /// The 1-based line number. When building a manifest, the line that the entry would have.
    public let line: Int
    /// The kind of error on that line.
    public let reason: Reason

    /// Creates an error for a line.
    public init(line: Int, reason: Reason) {
        self.line = line
        self.reason = reason
    }

    /// A user-facing message with the line number and the reason.
    public var description: String { "manifest line \(line): \(reason.message)" }
}

extension ManifestError.Reason {
    fileprivate var message: String {
        switch self {
        case .badHeader: "this isn't a Bramble manifest"
        case .unknownVersion: "this manifest was made by a newer version of Bramble; update this node"
        case .tooLarge: "the list of files is larger than \(Manifest.maximumEncodedBytes) bytes"
        case .tooManyEntries: "more than \(Manifest.maximumEntries) files"
        case .wrongCount: "the number of files doesn't match the first line"
        case .missingFinalNewline: "the last line is cut off"
        case .badLine: "expected a hash, a size and a path"
        case .badHash: "the hash isn't 64 lower-case hexadecimal digits"
        case .badSize: "the size isn't a decimal number"
        case .badEscape: "the path is escaped in a way that this format doesn't allow"
        case .notUTF8: "the path isn't UTF-8"
        case .pathTooLong: "the path is longer than \(Manifest.maximumPathBytes) bytes"
        case .absolutePath: "the path starts with a slash"
        case .emptyComponent: "the path has an empty part"
        case .dotComponent: "one part of the path is . or .."
        case .nulByte: "the path has a NUL byte"
        case .unsorted: "the paths are not in order"
        case .duplicate: "the path appears twice"
        }
    }
}
