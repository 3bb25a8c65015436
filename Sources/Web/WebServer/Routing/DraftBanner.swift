internal import NIOCore

/// Marks a draft's pages with a link that ends the preview.
enum DraftBanner {
    /// The max size of a page that is marked, because each response needs its own copy in memory.
    private static let maxPageSize = 4 << 20

    /// Browsers move markup after `</html>` into the body. The target keeps client-side routers from taking the click.
    private static let markup = """
        <a href="\(Responder.draftPath)" target="_top" lang="en" style="all:initial;position:fixed;\
        z-index:2147483647;left:12px;bottom:12px;padding:10px 16px;border-radius:9px;outline:revert;\
        background:#6239dc;color:#fff;font:15px system-ui,sans-serif;cursor:pointer">\
        This is a draft. <u>Show the live site</u></a>
        """

    /// Appends the banner to a complete, uncompressed HTML page. Returns any other response unchanged.
    static func adding(to response: Response) -> Response {
        let lines = String(buffer: response.head.bytes).split(separator: "\r\n")
        func has(_ prefix: String) -> Bool { lines.contains { $0.lowercased().hasPrefix(prefix) } }
        guard has("content-type: text/html"), !has("content-encoding:"), !has("content-disposition: attachment"),
            response.head.status != .partialContent, var page = body(of: response),
            // The markup is ASCII, so it can't follow the byte order mark of UTF-16.
            page.readableBytesView.first ?? 0 < 0xFE
        else { return response }
        page.writeString(markup)
        var marked = response
        let stale = ["content-length:", "etag:", "accept-ranges:"]
        marked.head.replaceLines(lines.filter { line in !stale.contains { line.lowercased().hasPrefix($0) } })
        marked.head.add("Content-Length", String(page.readableBytes))
        marked.body = .memory(page)
        return marked
    }

    private static func body(of response: Response) -> ByteBuffer? {
        guard response.bodySize <= maxPageSize else { return nil }
        switch response.body {
        case .none: return nil
        case .memory(let buffer): return buffer
        case .file(let file, let range):
            return file.read(range, atMost: range.count).flatMap { $0.readableBytes == range.count ? $0 : nil }
        }
    }
}
