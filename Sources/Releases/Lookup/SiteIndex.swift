/// A file of the site, as the web server needs it.
public struct SiteFile: Sendable, Equatable {
    /// Its place among the release's files.
    public let position: Int
    /// The path relative to the root of the site: `css/site.css`.
    public let path: String
    /// The name of the content in the store.
    public let object: ObjectID
    /// The size of the content in bytes.
    public let size: UInt64
    /// The value for `Content-Type`.
    public let mediaType: String
    /// The strong entity tag with its quotes (RFC 9110 §8.8.3): the first 16 bytes of the content's hash in hexadecimal.
    /// It is the same on each node and changes only with the content.
    public let etag: String

    /// The file of the entry at `position`.
    public init(_ entry: Manifest.Entry, at position: Int) {
        self.position = position
        path = entry.path
        object = entry.object
        size = entry.size
        mediaType = MediaTypes.type(of: entry.path)
        etag = "\"" + String(decoding: entry.object.digest.hexadecimal.prefix(32), as: UTF8.self) + "\""
    }
}

/// What a release answers to each request path.
///
/// Nothing is worked out beforehand: a file is found in the manifest by a binary search, and each answer takes a few of
/// them. So a site of a hundred thousand files costs no more memory than its manifest. No path is joined to a
/// directory: what is not in the manifest is not there, and no path in it has `..`, doubled slashes or NUL bytes.
public struct SiteIndex: Sendable {
    /// What is at a request path.
    public enum Resolution: Sendable, Equatable {
        /// This file.
        case file(SiteFile)
        /// Another path. It is percent-encoded, ready for `Location`; the query of the request is not in it.
        case redirect(to: String)
        /// Nothing; the body is the nearest `404.html` up the tree, if there is one.
        case notFound(SiteFile?)
    }

    /// Gives the place of the file with this path.
    private typealias PathLookup = (String) -> Int?

    /// All files that have a page of their own.
    public let files: Manifest.Entries
    private let allEntries: Manifest.Entries
    private let unicodePaths: UnicodePathIndex
    /// The length in bytes of the longest directory that has a page for 404: no longer one is worth a look.
    private let maxNotFoundDirectoryLength: Int?

    /// The answers of this release.
    public init(_ manifest: Manifest) {
        files = manifest.files
        allEntries = manifest.entries
        unicodePaths = UnicodePathIndex(manifest.files)
        maxNotFoundDirectoryLength = Self.maxNotFoundDirectoryLength(in: manifest.files)
    }

    /// What is at `path`, which is absolute, percent-decoded and without a query.
    public func resolve(_ path: String) -> Resolution {
        guard path.utf8.first == UInt8(ascii: "/") else { return .notFound(nil) }
        let path = String(path.unicodeScalars.dropFirst())
        // The whole table by exact bytes first: another spelling must not win over a page that has this one.
        if let resolution = resolution(for: path, files.position) { return resolution }
        if !unicodePaths.isEmpty, let resolution = resolution(for: path, positionIgnoringNormalization) {
            return resolution
        }
        return .notFound(nearestNotFoundPage(to: path))
    }

    /// The page that a visitor sees who asks for something at `path` that is not there; nil if the site has none for that.
    public func notFoundPage(for path: String) -> SiteFile? {
        nearestNotFoundPage(to: String(path.unicodeScalars.drop { $0 == "/" }))
    }

    /// The file with exactly this path.
    public func file(at path: String) -> SiteFile? { files.position(ofPath: path).map(file(at:)) }

    /// The object with a file's compressed versions; nil if it has none.
    public func compressedVariants(of file: SiteFile) -> Manifest.Entry? {
        allEntries[CompressedVariants.path(for: file.path)]
    }

    private func positionIgnoringNormalization(of path: String) -> Int? {
        files.position(ofPath: path) ?? unicodePaths.position(of: path, in: files)
    }
}

// The table in the module's page. Paths have no slash at their beginning here.
extension SiteIndex {
    private func resolution(for path: String, _ lookup: PathLookup) -> Resolution? {
        if path.isEmpty || path.utf8.last == UInt8(ascii: "/") { return resolution(forDirectory: path, lookup) }
        if let position = lookup(path) ?? lookup(path + ".html") { return .file(file(at: position)) }
        // At `/dir`, the relative links of `dir/index.html` would be wrong.
        if findPage("index", in: path + "/", lookup) != nil { return .redirect(to: Self.percentEncoded("/\(path)/")) }
        return lookup(path + ".htm").map { .file(file(at: $0)) }
    }

    private func resolution(forDirectory path: String, _ lookup: PathLookup) -> Resolution? {
        if let position = findPage("index", in: path, lookup) { return .file(file(at: position)) }
        let name = String(path.unicodeScalars.dropLast())
        guard !name.isEmpty, name.utf8.last != UInt8(ascii: "/"), lookup(name) == nil else { return nil }
        return findPage(name, in: "", lookup).map { _ in .redirect(to: Self.percentEncoded("/" + name)) }
    }

    /// A page of this name. Old programs end them with `.htm`.
    private func findPage(_ name: String, in directory: String, _ lookup: PathLookup) -> Int? {
        lookup(directory + name + ".html") ?? lookup(directory + name + ".htm")
    }

    private func file(at position: Int) -> SiteFile { SiteFile(files[position], at: position) }

    private func nearestNotFoundPage(to path: String) -> SiteFile? {
        guard let maxLength = maxNotFoundDirectoryLength else { return nil }
        // Another spelling of a directory has up to three times its bytes.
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

    /// RFC 3986 §2.3 and §3.3: unreserved characters and slashes stay. A backslash does not: browsers read it as a slash.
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
