internal import Releases

/// The normalized and validated path of an archive entry.
enum EntryPath: Equatable {
    /// A path in the site, without a leading or trailing slash.
    case sitePath([UInt8])
    /// The archive's root.
    case root
    /// A path that is excluded from the site.
    case skipped(SkippedFile)

    /// The folder in which macOS archives its file metadata.
    private static let macMetadataFolder = Array("__MACOSX".utf8)

    init(_ path: [UInt8]) {
        let slash = UInt8(ascii: "/")
        func skip(_ path: some Sequence<UInt8>, _ reason: SkippedFile.Reason) -> EntryPath {
            .skipped(SkippedFile(path: String(decoding: Array(path), as: UTF8.self), reason: reason))
        }
        guard path.first != slash else {
            self = skip(path, .pathOutsideSite)
            return
        }
        var normalized: [UInt8] = []
        for part in path.split(separator: slash) where !part.elementsEqual(".".utf8) {
            if part.elementsEqual("..".utf8) {
                self = skip(path, .pathOutsideSite)
                return
            }
            let isHidden = part.first == UInt8(ascii: ".") && !part.elementsEqual(".well-known".utf8)
            normalized += (normalized.isEmpty ? [] : [slash]) + part
            // Report the hidden folder instead of the entry, so that its contents count only once.
            if isHidden || normalized == Self.macMetadataFolder {
                self = skip(normalized, .hidden)
                return
            }
        }
        if normalized.isEmpty {
            self = .root
        } else if String(validating: normalized, as: UTF8.self) == nil {
            self = skip(normalized, .nameNotUTF8)
        } else if normalized.count > Self.maxLength {
            self = skip(normalized.prefix(Manifest.maximumPathBytes), .pathTooLong)
        } else {
            self = .sitePath(normalized)
        }
    }

    /// Twice the manifest's limit, because a top-level folder may still be stripped from the path.
    private static let maxLength = 2 * Manifest.maximumPathBytes
}
