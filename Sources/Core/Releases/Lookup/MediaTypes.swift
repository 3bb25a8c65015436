/// Maps file extensions to media (MIME) types.
public enum MediaTypes {
    /// The type of a file whose extension is not in the table.
    public static let unknown = "application/octet-stream"
    /// The type of `.svgz` files, and of no others. It has no charset, because that can't be detected in gzip data.
    public static let gzippedSVG = "image/svg+xml"

    /// Returns the `Content-Type` value for the file at `path`. Text types are declared as UTF-8.
    public static func type(of path: String) -> String {
        if let type = wellKnownType(of: path) { return type }
        let name = path.utf8.split(separator: UInt8(ascii: "/")).last ?? path.utf8[...]
        guard let dot = name.lastIndex(of: UInt8(ascii: ".")) else { return unknown }
        let lowered = name[name.index(after: dot)...].map { byte in
            (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) ? byte | 0x20 : byte
        }
        return table[String(decoding: lowered, as: UTF8.self)] ?? unknown
    }

    /// Returns the type of an extensionless file whose name is defined by a protocol.
    private static func wellKnownType(of path: String) -> String? {
        let folder = ".well-known/"
        if path.utf8.first == UInt8(ascii: "."), path.hasPrefix(folder) {
            return wellKnown[String(path.dropFirst(folder.count))]
        }
        return path == "apple-app-site-association" ? wellKnown[path] : nil
    }

    /// Media types by path below `.well-known/`.
    private static let wellKnown: [String: String] = [
        "apple-app-site-association": "application/json",
        "apple-developer-merchantid-domain-association": "text/plain; charset=utf-8",
        "api-catalog": "application/linkset+json",
        "atproto-did": "text/plain; charset=utf-8",
        "discord": "text/plain; charset=utf-8",
        "host-meta": "application/xrd+xml; charset=utf-8",
        "matrix/client": "application/json",
        "matrix/server": "application/json",
        "matrix/support": "application/json",
        "nodeinfo": "application/json",
        "oauth-authorization-server": "application/json",
        "openid-configuration": "application/json",
        "traffic-advice": "application/trafficadvice+json",
        "webauthn": "application/json",
        "webfinger": "application/jrd+json",
    ]

    /// Media types by extension, from the IANA registry and, for JavaScript, RFC 9239.
    static let table: [String: String] = [
        // Text.
        "html": "text/html; charset=utf-8",
        "htm": "text/html; charset=utf-8",
        "xhtml": "application/xhtml+xml; charset=utf-8",
        "css": "text/css; charset=utf-8",
        "js": "text/javascript; charset=utf-8",
        "mjs": "text/javascript; charset=utf-8",
        "cjs": "text/javascript; charset=utf-8",
        "txt": "text/plain; charset=utf-8",
        "text": "text/plain; charset=utf-8",
        "log": "text/plain; charset=utf-8",
        "conf": "text/plain; charset=utf-8",
        "ini": "text/plain; charset=utf-8",
        "asc": "text/plain; charset=utf-8",
        "md": "text/markdown; charset=utf-8",
        "markdown": "text/markdown; charset=utf-8",
        "csv": "text/csv; charset=utf-8",
        "tsv": "text/tab-separated-values; charset=utf-8",
        "ics": "text/calendar; charset=utf-8",
        "vcf": "text/vcard; charset=utf-8",
        "vtt": "text/vtt; charset=utf-8",
        "srt": "text/plain; charset=utf-8",
        // Data.
        "json": "application/json",
        "map": "application/json",
        "geojson": "application/geo+json",
        "jsonld": "application/ld+json",
        "webmanifest": "application/manifest+json",
        "xml": "text/xml; charset=utf-8",
        "xsl": "text/xml; charset=utf-8",
        "rss": "application/rss+xml; charset=utf-8",
        "atom": "application/atom+xml; charset=utf-8",
        "gpx": "application/gpx+xml; charset=utf-8",
        "kml": "application/vnd.google-earth.kml+xml; charset=utf-8",
        "yaml": "application/yaml",
        "yml": "application/yaml",
        "toml": "application/toml",
        "wasm": "application/wasm",
        "topojson": "application/json",
        "ndjson": "application/x-ndjson",
        "rdf": "application/rdf+xml; charset=utf-8",
        "opml": "text/x-opml; charset=utf-8",
        "xslt": "text/xml; charset=utf-8",
        "kmz": "application/vnd.google-earth.kmz",
        // Images.
        "svg": "image/svg+xml; charset=utf-8",
        "svgz": gzippedSVG,
        "png": "image/png",
        "apng": "image/apng",
        "jpg": "image/jpeg",
        "jpeg": "image/jpeg",
        "jxl": "image/jxl",
        "gif": "image/gif",
        "webp": "image/webp",
        "avif": "image/avif",
        "heic": "image/heic",
        "ico": "image/vnd.microsoft.icon",
        "bmp": "image/bmp",
        "tif": "image/tiff",
        "tiff": "image/tiff",
        "jfif": "image/jpeg",
        "heif": "image/heif",
        "cur": "image/x-icon",
        "ktx2": "image/ktx2",
        // Fonts.
        "woff": "font/woff",
        "woff2": "font/woff2",
        "ttf": "font/ttf",
        "otf": "font/otf",
        "ttc": "font/collection",
        "eot": "application/vnd.ms-fontobject",
        // Audio and video.
        "mp3": "audio/mpeg",
        "m4a": "audio/mp4",
        "aac": "audio/aac",
        "oga": "audio/ogg",
        "ogg": "audio/ogg",
        "opus": "audio/ogg",
        "wav": "audio/wav",
        "flac": "audio/flac",
        "weba": "audio/webm",
        "mid": "audio/midi",
        "mp4": "video/mp4",
        "m4v": "video/mp4",
        "webm": "video/webm",
        "ogv": "video/ogg",
        "mov": "video/quicktime",
        "mkv": "video/matroska",
        "avi": "video/vnd.avi",
        "mpeg": "video/mpeg",
        "mpg": "video/mpeg",
        "3gp": "video/3gpp",
        "ts": "video/mp2t",
        "m4s": "video/iso.segment",
        "m4b": "audio/mp4",
        "midi": "audio/midi",
        "m3u": "audio/x-mpegurl",
        "m3u8": "application/vnd.apple.mpegurl",
        "mpd": "application/dash+xml",
        // Documents and archives.
        "pdf": "application/pdf",
        "epub": "application/epub+zip",
        "rtf": "application/rtf",
        "docx": "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
        "xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        "pptx": "application/vnd.openxmlformats-officedocument.presentationml.presentation",
        "odt": "application/vnd.oasis.opendocument.text",
        "ods": "application/vnd.oasis.opendocument.spreadsheet",
        "odp": "application/vnd.oasis.opendocument.presentation",
        "doc": "application/msword",
        "xls": "application/vnd.ms-excel",
        "ppt": "application/vnd.ms-powerpoint",
        "apk": "application/vnd.android.package-archive",
        "xpi": "application/x-xpinstall",
        "jar": "application/java-archive",
        "pkpass": "application/vnd.apple.pkpass",
        "mobileconfig": "application/x-apple-aspen-config",
        "zip": "application/zip",
        "gz": "application/gzip",
        "tgz": "application/gzip",
        "zst": "application/zstd",
        "xz": "application/x-xz",
        "bz2": "application/x-bzip2",
        "7z": "application/x-7z-compressed",
        "tar": "application/x-tar",
        "glb": "model/gltf-binary",
        "gltf": "model/gltf+json",
        "stl": "model/stl",
        "usdz": "model/vnd.usdz+zip",
    ]
}
