internal import NIOCore

/// The HTML pages that the server generates. They are small, self-contained, and name the responding node.
enum BuiltInPages {
    /// Builds an error page. `addHeaders` can add headers to the response.
    static func response(
        _ status: ResponseStatus, _ explanation: String, node: String,
        addHeaders: (inout ResponseHead) -> Void = { _ in }
    ) -> Response {
        let title = "\(status.rawValue) \(status.reasonPhrase)"
        let content = ByteBuffer(
            string: page(title: title, "<p>\(htmlEscaped(explanation))</p>\n<p><small>\(footer(node))</small></p>"))
        var head = ResponseHead(status)
        head.add("Content-Length", String(content.readableBytes))
        head.add("Content-Type", "text/html; charset=utf-8")
        addHeaders(&head)
        return Response(head, .memory(content))
    }

    private static func footer(_ node: String) -> String { "Answered by node \(htmlEscaped(node))" }

    /// Builds a complete page. `title` and `body` must already be HTML-escaped.
    static func page(title: String, _ body: String) -> String {
        """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width">
        <title>\(title)</title>
        <style>body { font: 1.1em/1.5 system-ui, sans-serif; max-width: 40em; margin: 10vh auto; padding: 0 1em }</style>
        <h1>\(title)</h1>
        \(body)

        """
    }

    static func htmlEscaped(_ text: String) -> String {
        var escaped: [UInt8] = []
        escaped.reserveCapacity(text.utf8.count)
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "&"): escaped += "&amp;".utf8
            case UInt8(ascii: "<"): escaped += "&lt;".utf8
            case UInt8(ascii: ">"): escaped += "&gt;".utf8
            case UInt8(ascii: "\""): escaped += "&quot;".utf8
            default: escaped.append(byte)
            }
        }
        return String(decoding: escaped, as: UTF8.self)
    }
}
