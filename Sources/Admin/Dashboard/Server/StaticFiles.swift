internal import CDashboardPages
internal import Releases
internal import Synchronization
internal import WebServer

/// Serves the pages that are embedded in the program. Each is bundled, minified and compressed on first use, once
/// for each coding.
///
/// A feature's files have the paths `features/NAME/FILE`. They cost no request: `main.js` imports each feature's
/// `index.js` first, and `shell.css` ends with the features' style sheets.
final class StaticFiles: Sendable {
    private struct Key: Hashable {
        let path: String
        let coding: CompressedVariants.Coding?
    }

    /// The features' files by path.
    private let featureFiles: [String: [UInt8]]
    private let cache = Mutex<[Key: Reply]>([:])

    /// The media types by file extension.
    static let mediaTypes = [
        "html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8", "js": "text/javascript; charset=utf-8",
        "svg": "image/svg+xml", "json": "application/json", "webmanifest": "application/manifest+json",
        "txt": "text/plain; charset=utf-8",
    ]

    /// The scripts that browsers load. Other modules are only served inside these, so a page never mixes two versions.
    static let entryPoints = ["main.js", "upload/worker.js"]

    /// The paths of the frame's files, below the folder `web`.
    static let framePaths = {
        var paths: [String] = []
        while let file = dashboard_file_at(paths.count) { paths.append(String(cString: file.pointee.path)) }
        return paths
    }()

    /// `features` has each feature's files, by the feature's name and then by file name.
    init(features: [String: [String: [UInt8]]] = [:]) {
        var files: [String: [UInt8]] = [:]
        for (feature, contents) in features {
            for (name, content) in contents { files["features/\(feature)/\(name)"] = content }
        }
        featureFiles = files
    }

    /// The paths of all files.
    var paths: [String] { Self.framePaths + featurePaths(endingIn: "") }

    /// Sorted, so that all nodes send the same ETag.
    private func featurePaths(endingIn suffix: String) -> [String] {
        featureFiles.keys.filter { $0.hasSuffix(suffix) }.sorted()
    }

    /// Returns a file's content, with what the features add to it; nil if there is no such file.
    func content(of path: String) -> [UInt8]? {
        guard let file = Self.framePaths.firstIndex(of: path).flatMap({ dashboard_file_at($0) }) else {
            return featureFiles[path]
        }
        let text = Array(String(cString: file.pointee.text).utf8)
        switch path {
        case "main.js":
            let imports = featurePaths(endingIn: "/index.js").map { "import \"./\($0)\";\n" }
            return Array(imports.joined().utf8) + text
        case "shell.css":
            return text + featurePaths(endingIn: ".css").flatMap { featureFiles[$0, default: []] }
        default:
            return text
        }
    }

    /// Returns an entry point with the modules that it imports; nil for any other path.
    func bundle(_ path: String) throws(Bundler.Failure) -> [UInt8]? {
        guard Self.entryPoints.contains(path) else { return nil }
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
            ? try? bundle(key.path)
            : self.content(of: key.path).map { Minifier.minify($0, fileExtension: fileExtension) }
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
