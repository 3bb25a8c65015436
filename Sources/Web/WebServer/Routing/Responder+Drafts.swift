internal import HTTPCore
internal import ReverseProxy
internal import Synchronization

/// Draft previews: after opening a draft's URL, a browser gets the draft instead of the site, selected by a cookie.
extension Responder {
    static let draftPath = "/.bramble/draft"

    /// The draft to serve this request from; nil for the published site.
    ///
    /// Cookies are parsed only while a draft exists, which is rare.
    func draft(for head: RequestHead, in bytes: Span<UInt8>) -> ServedSite.Draft? {
        guard let field = head.cookie, site.hasDrafts.load(ordering: .relaxed) else { return nil }
        for cookie in bytes.text(field).split(separator: ";") {
            let parts = cookie.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, parts[0].drop(while: { $0 == " " }) == DraftCookie.name else { continue }
            if let draft = site.draft(parts[1]) { return draft }
        }
        return nil
    }

    /// Handles the URLs that set or clear the draft cookie; nil for any other path.
    func draftCookieResponse(at path: String) -> Response? {
        guard path.utf8.starts(with: Self.draftPath.utf8) else { return nil }
        let key = path.dropFirst(Self.draftPath.count)
        if key.isEmpty || key == "/" { return redirectToRoot(setting: "\(DraftCookie.name)=; Max-Age=0") }
        guard key.first == "/" else { return nil }
        guard let draft = site.draft(key.dropFirst()) else {
            return BuiltInPages.response(
                .notFound, "There is no draft at this address. It may have been published or removed.",
                node: nodeName
            ) { $0.add("Cache-Control", "no-store") }
        }
        return redirectToRoot(setting: "\(DraftCookie.name)=\(draft.key)")
    }

    private func redirectToRoot(setting cookie: String) -> Response {
        var head = ResponseHead(.seeOther)
        head.add("Content-Length", "0")
        head.add("Location", "/")
        head.add("Cache-Control", "no-store")
        head.add("Set-Cookie", cookie + "; Path=/; HttpOnly; SameSite=Lax")
        return Response(head)
    }
}
