/// A site's file with the metadata that the web server needs.
public struct SiteFile: Sendable, Equatable {
    /// The file's index in ``Manifest/files``.
    public let position: Int
    /// The path relative to the root of the site: `css/site.css`.
    public let path: String
    /// The hash of the content.
    public let object: ObjectID
    /// The size of the content in bytes.
    public let size: UInt64
    /// The value for `Content-Type`.
    public let mediaType: String
    /// The quoted strong entity tag (RFC 9110 §8.8.3): the first 16 bytes of the content hash in hex. It is the same on
    /// every node and changes only with the content.
    public let etag: String

    /// Creates a file from the manifest entry at `position`.
    public init(_ entry: Manifest.Entry, at position: Int) {
        self.position = position
        path = entry.path
        object = entry.object
        size = entry.size
        mediaType = MediaTypes.type(of: entry.path)
        etag = "\"" + String(decoding: entry.object.digest.hexadecimal.prefix(32), as: UTF8.self) + "\""
    }
}

/// Resolves request paths to the files of a release.
///
/// There is no lookup table: each request takes a few binary searches in the manifest, so even 100,000 files need little
/// further memory. Request paths never reach the file system. Only manifest paths can match, and those never contain
/// `..`, doubled slashes or NUL bytes.
public struct SiteIndex: Sendable {
    /// The result of resolving a request path.
    public enum Resolution: Sendable, Equatable {
        /// Serve this file.
        case file(SiteFile)
        /// Redirect to another path, percent-encoded for `Location`. The request's query is not included.
        case redirect(to: String)
        /// Not found. The payload is the nearest `404.html` up the tree, if any.
        case notFound(SiteFile?)
    }

    /// Returns the position of the file with a given path.
    private typealias PathLookup = (String) -> Int?

    /// The site's files, without the compressed variants.
    public let files: Manifest.Entries
    private let allEntries: Manifest.Entries
    private let unicodePaths: UnicodePathIndex
    private let caseFoldedPaths: UnicodePathIndex
    /// The byte length of the longest directory path with a 404 page. Longer paths need not be searched.
    private let maxNotFoundDirectoryLength: Int?

    /// Creates the index for a release.
    public init(_ manifest: Manifest) {
        files = manifest.files
        allEntries = manifest.entries
        unicodePaths = UnicodePathIndex(manifest.files)
        caseFoldedPaths = UnicodePathIndex(manifest.files, foldsCase: true)
        maxNotFoundDirectoryLength = Self.maxNotFoundDirectoryLength(in: manifest.files)
    }

    /// Resolves `path`, which must be absolute, percent-decoded and without a query.
    public func resolve(_ path: String) -> Resolution {
        guard path.utf8.first == UInt8(ascii: "/") else { return .notFound(nil) }
        let path = String(path.unicodeScalars.dropFirst())
        // Try all rules with bytewise matching first, so that a Unicode-equivalent path never wins over an exact match.
        if let resolution = resolution(for: path, files.position) { return resolution }
        if !unicodePaths.isEmpty, let resolution = resolution(for: path, positionIgnoringNormalization) {
            return resolution
        }
        return .notFound(nearestNotFoundPage(to: path))
    }

    /// Returns the percent-encoded URL path of the only file that a missing `path` names if case is ignored.
    ///
    /// `isVisible` gets each match with its decoded URL path. Those that it rejects don't make another one ambiguous.
    public func locationIgnoringCase(of path: String, where isVisible: (SiteFile, String) -> Bool) -> String? {
        guard path.utf8.count <= 3 * Manifest.maximumPathBytes else { return nil }
        let name = path.lowercased().split(separator: "/").joined(separator: "/")
        let (pages, indexPages) = ([".html", ".htm"], ["index.html", "index.htm"])
        var match: String?
        for suffix in path.hasSuffix("/") ? indexPages + pages : [""] + pages + indexPages {
            let wanted = name + (indexPages.contains(suffix) && !name.isEmpty ? "/" : "") + suffix
            var positions = caseFoldedPaths.candidates(for: wanted)
            if let lowercase = files.position(ofPath: wanted) { positions.append(lowercase) }
            for file in positions.lazy.map(file(at:)) where file.path.lowercased() == wanted {
                // `Index.html` and `a.HTML` are served only at their full paths.
                let location = "/" + String(file.path.dropLast(file.path.hasSuffix(suffix) ? suffix.count : 0))
                guard location != path, isVisible(file, location) else { continue }
                if let match, match.split(separator: "/") != location.split(separator: "/") { return nil }
                match = match ?? location
            }
        }
        return match.map(Self.percentEncoded)
    }

    /// Returns the 404 page for a missing `path`, or nil if the site has none that applies.
    public func notFoundPage(for path: String) -> SiteFile? {
        nearestNotFoundPage(to: String(path.unicodeScalars.drop { $0 == "/" }))
    }

    /// The file with exactly this path.
    public func file(at path: String) -> SiteFile? { files.position(ofPath: path).map(file(at:)) }

    /// Returns the entry with a file's compressed variants; nil if there are none.
    public func compressedVariants(of file: SiteFile) -> Manifest.Entry? {
        allEntries[CompressedVariants.path(for: file.path)]
    }

    private func positionIgnoringNormalization(of path: String) -> Int? {
        files.position(ofPath: path) ?? unicodePaths.position(of: path, in: files)
    }
}

// Implements the "Request paths" table in Releases.md. Paths have no leading slash here.
extension SiteIndex {
    /// Applies the table with `lookup` as the path comparison; nil if no row finds a file or redirect.
    private func resolution(for path: String, _ lookup: PathLookup) -> Resolution? {
        if path.isEmpty || path.utf8.last == UInt8(ascii: "/") { return resolution(forDirectory: path, lookup) }
        if let position = lookup(path) ?? lookup(path + ".html") { return .file(file(at: position)) }
        // Redirect `/dir` to `/dir/`, because relative links in `dir/index.html` would otherwise break.
        if findPage("index", in: path + "/", lookup) != nil { return .redirect(to: Self.percentEncoded("/\(path)/")) }
        return lookup(path + ".htm").map { .file(file(at: $0)) }
    }

    /// Resolves a path that ends with a slash: to its index page, or else to a redirect from `/x/` to `/x`.
    private func resolution(forDirectory path: String, _ lookup: PathLookup) -> Resolution? {
        if let position = findPage("index", in: path, lookup) { return .file(file(at: position)) }
        let name = String(path.unicodeScalars.dropLast())
        guard !name.isEmpty, name.utf8.last != UInt8(ascii: "/"), lookup(name) == nil else { return nil }
        return findPage(name, in: "", lookup).map { _ in .redirect(to: Self.percentEncoded("/" + name)) }
    }

    /// Finds `name.html`, or else the legacy `name.htm`.
    private func findPage(_ name: String, in directory: String, _ lookup: PathLookup) -> Int? {
        lookup(directory + name + ".html") ?? lookup(directory + name + ".htm")
    }

    private func file(at position: Int) -> SiteFile { SiteFile(files[position], at: position) }

    /// Returns the 404 page in the closest ancestor directory of `path` that has one.
    private func nearestNotFoundPage(to path: String) -> SiteFile? {
        guard let maxLength = maxNotFoundDirectoryLength else { return nil }
        // Another normalization form of a directory name can be up to three times as long.
        var directory = path.utf8.prefix(unicodePaths.isEmpty ? maxLength : 3 * maxLength)
        while true {
            let slash = directory.lastIndex(of: UInt8(ascii: "/"))
            directory = slash.map { directory[...$0] } ?? directory.prefix(0)
            let name = String(decoding: directory, as: UTF8.self)
            if let position = findPage("404", in: name, positionIgnoringNormalization) { return file(at: position) }
            if directory.isEmpty { return nil }
            directory = directory.dropLast()
        }
    }

    private static func maxNotFoundDirectoryLength(in files: Manifest.Entries) -> Int? {
        files.indices.lazy.compactMap { position -> Int? in
            let path = files.line(at: position).path
            let name = path[(path.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? path.startIndex)...]
            let isPage = name.elementsEqual("404.html".utf8) || name.elementsEqual("404.htm".utf8)
            return isPage ? path.count - name.count : nil
        }.max()
    }

    /// Percent-encodes everything except unreserved characters and slashes (RFC 3986 §2.3, §3.3). That includes the
    /// backslash, which browsers treat as a slash.
    static func percentEncoded(_ path: String) -> String {
        var encoded: [UInt8] = []
        for byte in path.utf8 {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
                UInt8(ascii: "~"), UInt8(ascii: "/"):
                encoded.append(byte)
            default:
                encoded.append(UInt8(ascii: "%"))
                encoded.append(contentsOf: [byte >> 4, byte & 0xF].map { $0 < 10 ? $0 + 0x30 : $0 + 0x37 })
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }
}
