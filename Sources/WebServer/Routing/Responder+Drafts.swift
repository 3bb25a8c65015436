internal import Synchronization

/// What says which draft a browser has opened.
enum DraftCookie {
    static let name = "bramble-draft"

    /// A `Cookie` field's value without it: nobody but this node is to learn the draft's address. Nil if it isn't there.
    static func removed(from value: Range<Int>, of bytes: Span<UInt8>) -> [UInt8]? {
        guard bytes.text(value).contains(name) else { return nil }
        let cookies = bytes.withUnsafeBufferPointer { Array($0[value]) }.split(separator: UInt8(ascii: ";"))
        let others = cookies.filter { !$0.drop(while: \.isBlank).starts(with: (name + "=").utf8) }
        return Array(others.joined(separator: ";".utf8))
    }
}

/// Drafts: a browser that has opened a draft's address gets the draft instead of the site, by a cookie.
extension Responder {
    static let draftPath = "/.bramble/draft"

    /// The draft that this request is to be answered from; nil for the site.
    ///
    /// Nearly always there is no draft, and then nobody looks at cookies.
    func draft(for head: RequestHead, in bytes: Span<UInt8>) -> ServedSite.Draft? {
        guard let field = head.cookie, site.hasDrafts.load(ordering: .relaxed) else { return nil }
        for cookie in bytes.text(field).split(separator: ";") {
            let parts = cookie.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, parts[0].drop(while: { $0 == " " }) == DraftCookie.name else { continue }
            if let draft = site.draft(parts[1]) { return draft }
        }
        return nil
    }

    /// Opens a draft for a browser, or closes it; nil if this is another path.
    func draftCookieResponse(at path: String) -> Response? {
        guard path.utf8.starts(with: Self.draftPath.utf8) else { return nil }
        let key = path.dropFirst(Self.draftPath.count)
        if key.isEmpty || key == "/" { return redirectToRoot(setting: "\(DraftCookie.name)=; Max-Age=0") }
        guard key.first == "/" else { return nil }
        guard let draft = site.draft(key.dropFirst()) else {
            return BuiltInPages.response(
                .notFound, "There is no draft at this address. It may have been published or removed.",
                node: endpoints.node.nodeName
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
