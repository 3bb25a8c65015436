internal import Releases

/// Where an entry of an archive belongs.
enum EntryPath: Equatable {
    /// A place in the site, without a slash at either end.
    case sitePath([UInt8])
    /// The top of the archive itself.
    case root
    /// Nowhere in the site; with the path to name it by.
    case skipped(SkippedFile)

    /// The folder in which a Mac packs what belongs to its own file system.
    private static let macMetadataFolder = Array("__MACOSX".utf8)

    init(_ path: [UInt8]) {
        let slash = UInt8(ascii: "/")
        func skip(_ path: some Sequence<UInt8>, _ reason: SkippedFile.Reason) -> EntryPath {
            .skipped(SkippedFile(path: String(decoding: Array(path), as: UTF8.self), reason: reason))
        }
        guard path.first != slash else {
            self = skip(path, .outside)
            return
        }
        var normalized: [UInt8] = []
        for part in path.split(separator: slash) where !part.elementsEqual(".".utf8) {
            if part.elementsEqual("..".utf8) {
                self = skip(path, .outside)
                return
            }
            let isHidden = part.first == UInt8(ascii: ".") && !part.elementsEqual(".well-known".utf8)
            normalized += (normalized.isEmpty ? [] : [slash]) + part
            // All that is in it has the same name here, so it counts once.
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

    /// The folder that everything is in may come on top of a path that a site can have.
    private static let maxLength = 2 * Manifest.maximumPathBytes
}
