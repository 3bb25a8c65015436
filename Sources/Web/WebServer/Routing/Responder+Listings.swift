internal import NIOCore
internal import Releases
internal import SiteRules

/// Directory listings.
extension Responder {
    /// The listing of the directory at `path`; nil if there is no such directory.
    func directoryListing(of path: String, at host: String?, in content: SiteContent) -> Response? {
        guard path.hasSuffix("/") else {
            guard !content.index.children(of: path + "/", atMost: 1).isEmpty else { return nil }
            let location = RulePath.canonical(decoded: path) + "/"
            return redirect(to: location, .movedPermanently, content.cacheControl()).withReleaseHeader(content)
        }
        let children = content.index.children(of: path, atMost: Self.maxListingEntries)
        guard !children.isEmpty else { return nil }
        let rows = children.map { child in
            let name = child.name + (child.size == nil ? "/" : "")
            // Without `./`, a name with a colon would be read as a URL scheme.
            let link = "./" + RulePath.canonical(decoded: name)
            return "<li><a href=\"\(BuiltInPages.htmlEscaped(link))\">\(BuiltInPages.htmlEscaped(name))</a></li>"
        }
        let parentRow = path == "/" ? "" : "<li><a href=\"../\">..</a></li>\n"
        let truncationNotice =
            children.count == Self.maxListingEntries
            ? "<p>Only the first \(Self.maxListingEntries) are shown.</p>\n" : ""
        let text = BuiltInPages.page(
            title: "Index of \(BuiltInPages.htmlEscaped(path))",
            "<ul>\n\(parentRow)\(rows.joined(separator: "\n"))\n</ul>\n\(truncationNotice)")
        var head = ResponseHead(.ok)
        let body = ByteBuffer(string: text)
        head.add("Content-Length", String(body.readableBytes))
        var fileHeaders = FileHeaders(
            contentType: "text/html; charset=utf-8", cacheControl: content.cacheControl(),
            release: content.release.short)
        fileHeaders.changes = content.headers.changes(for: RulePath.canonical(decoded: path), host: host)
        fileHeaders.addAll(to: &head)
        return Response(head, .memory(body))
    }

    private static let maxListingEntries = 5000
}
