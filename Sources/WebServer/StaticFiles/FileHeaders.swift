internal import SiteRules

/// The fields that all responses with a file have in common: what is known of it, and what the site's `_headers` says.
struct FileHeaders: Sendable {
    var contentType: String
    var cacheControl: String
    /// Names the release that the file is from.
    var release: String
    /// Whether there are compressed versions, so that caches must ask which is meant.
    var variesByEncoding = false
    /// The coding of a file that the site has compressed itself, and declares in `_headers`.
    var declaredEncoding: String?
    var changes = HeaderChanges()

    /// Against guessing what a file is, and against telling other sites more than the own name.
    private static let defaults: [(name: StaticString, key: String, value: String)] = [
        ("X-Content-Type-Options", "x-content-type-options", "nosniff"),
        ("Referrer-Policy", "referrer-policy", "strict-origin-when-cross-origin"),
    ]

    var isHTML: Bool { contentType.hasPrefix("text/html") }

    /// Adds the fields of the content itself.
    func addAll(_ head: inout ResponseHead) {
        head.isHTML = isHTML
        if changes.keepsDefault("content-type") { head.add("Content-Type", contentType) }
        if let declaredEncoding { head.add("Content-Encoding", declaredEncoding) }
        addCommon(to: &head)
    }

    /// Adds the fields that also belong to 304.
    func addCommon(to head: inout ResponseHead) {
        if changes.keepsDefault("cache-control") { head.add("Cache-Control", cacheControl) }
        head.add(PreparedFile.releaseHeader, release)
        if variesByEncoding { head.add("Vary", "Accept-Encoding") }
        for (name, key, value) in Self.defaults where changes.keepsDefault(key) { head.add(name, value) }
        for field in changes.fields { head.add(field: field.name, field.value) }
    }
}
