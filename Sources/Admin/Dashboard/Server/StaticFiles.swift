internal import CDashboardPages
internal import Releases
internal import Synchronization
internal import WebServer

/// Serves the pages that are embedded in the program. Each is bundled, minified and compressed on first use, once
/// for each coding.
final class StaticFiles: Sendable {
    private struct Key: Hashable {
        let path: String
        let coding: CompressedVariants.Coding?
    }

    private let cache = Mutex<[Key: Reply]>([:])

    /// The media types by file extension.
    static let mediaTypes = [
        "html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8", "js": "text/javascript; charset=utf-8",
        "svg": "image/svg+xml", "json": "application/json", "webmanifest": "application/manifest+json",
        "txt": "text/plain; charset=utf-8",
    ]

    /// The scripts that browsers load. Other modules are only served inside these, so a page never mixes two versions.
    static let entryPoints = ["main.js", "upload/worker.js"]

    /// The paths of all files, below the folder `web`.
    static let paths = {
        var paths: [String] = []
        while let file = dashboard_file_at(paths.count) { paths.append(String(cString: file.pointee.path)) }
        return paths
    }()

    /// Returns a file's content; nil if there is no such file.
    static func content(of path: String) -> [UInt8]? {
        guard let file = paths.firstIndex(of: path).flatMap({ dashboard_file_at($0) }) else { return nil }
        return Array(String(cString: file.pointee.text).utf8)
    }

    /// Returns an entry point with the modules that it imports; nil for any other path.
    static func bundle(_ path: String) throws(Bundler.Failure) -> [UInt8]? {
        guard entryPoints.contains(path) else { return nil }
        let sources = paths.filter { $0.hasSuffix(".js") }.reduce(into: [:]) { $0[$1] = content(of: $1) }
        return try Bundler.bundle(path, sources: sources)
    }

    /// Returns the response for a file, or 304 if the client has it; nil if there is no such file.
    func reply(for path: String, acceptEncoding: String?, ifNoneMatch: String?) -> Reply? {
        // For a bundle, the brotli encoder would take up to 32 MB.
        let coding = acceptEncoding.flatMap {
            RequestHeaderRules.preferredCoding(of: [.gzip], acceptEncoding: $0)
        }
        let key = Key(path: path, coding: coding)
        guard var reply = cache.withLock({ $0[key] }) ?? makeReply(key) else { return nil }
        let knownTags = (ifNoneMatch ?? "").split { $0 == "," || $0 == " " }
        if let tag = reply.headers["ETag"], knownTags.contains(tag[...]) {
            (reply.status, reply.body, reply.headers["Content-Encoding"]) = (304, .bytes([]), nil)
        }
        return reply
    }

    private func makeReply(_ key: Key) -> Reply? {
        guard let fileExtension = key.path.split(separator: ".").last,
            let type = Self.mediaTypes[String(fileExtension)]
        else { return nil }
        let content =
            fileExtension == "js"
            ? try? Self.bundle(key.path)
            : Self.content(of: key.path).map { Minifier.minify($0, fileExtension: fileExtension) }
        guard let content else { return nil }
        var reply = Reply(mediaType: type, body: .bytes(content))
        // Browsers ask again each time, because the next answer may come from a node with another version.
        reply.headers = [
            "ETag": "W/\"\(ObjectID(hashing: content).description.prefix(16))\"", "Cache-Control": "no-cache",
            "Vary": "Accept-Encoding",
        ]
        if let coding = key.coding, let compressed = OnTheFlyCompression.compressThoroughly(content, coding) {
            (reply.body, reply.headers["Content-Encoding"]) = (.bytes(compressed), coding.token)
        }
        cache.withLock { [reply] in $0[key] = reply }
        return reply
    }
}
