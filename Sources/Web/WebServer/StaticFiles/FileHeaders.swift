internal import SiteRules

/// The headers shared by all responses for one file: its metadata, plus the site's `_headers` rules.
struct FileHeaders: Sendable {
    var contentType: String
    var cacheControl: String
    /// The short ID of the release that contains the file.
    var release: String
    /// Whether compressed variants exist, so that responses need `Vary: Accept-Encoding`.
    var variesByEncoding = false
    /// The `Content-Encoding` of a precompressed file: declared in `_headers`, or implied by `.svgz`.
    var declaredEncoding: String?
    var changes = HeaderChanges()

    /// Default security headers: no MIME sniffing, and only the origin as referrer for other sites.
    private static let defaults: [(name: StaticString, key: String, value: String)] = [
        ("X-Content-Type-Options", "x-content-type-options", "nosniff"),
        ("Referrer-Policy", "referrer-policy", "strict-origin-when-cross-origin"),
    ]

    var isHTML: Bool { contentType.hasPrefix("text/html") }

    /// Adds the content headers and the common ones.
    func addAll(to head: inout ResponseHead) {
        head.isHTML = isHTML
        if changes.keepsDefault("content-type") { head.add("Content-Type", contentType) }
        if let declaredEncoding { head.add("Content-Encoding", declaredEncoding) }
        addCommon(to: &head)
    }

    /// Adds the headers that a 304 response also carries.
    func addCommon(to head: inout ResponseHead) {
        if changes.keepsDefault("cache-control") { head.add("Cache-Control", cacheControl) }
        head.add(PreparedFile.releaseHeader, release)
        if variesByEncoding { head.add("Vary", "Accept-Encoding") }
        for (name, key, value) in Self.defaults where changes.keepsDefault(key) { head.add(name, value) }
        for field in changes.fields { head.add(field: field.name, field.value) }
    }
}
