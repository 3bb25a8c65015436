internal import NIOCore
internal import SiteRules

/// Pages that need a name and a password because the node's settings say so.
extension Responder {
    /// The response, if this visitor may have what is at `path`, which is that of an address or of a file.
    func guarding(
        _ path: String, _ head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor, _ response: () -> Response
    ) -> Response {
        guard let area = privatePages.area(of: path) else { return response() }
        if let refusal = refusal(area, head, in: bytes, for: visitor) { return refusal }
        var response = response()
        response.head.keepFromSharedCaches()
        return response
    }

    /// What a visitor gets who may not see an area, or not yet; nil for one who may.
    func refusal(
        _ area: PrivateArea, _ head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor
    ) -> Response? {
        guard let pair = BasicAuthentication.pair(head, in: bytes), let asker = visitor.origin ?? visitor.address,
            let colon = pair.firstIndex(of: UInt8(ascii: ":")),
            let decoy = area.users.values.min(by: { $0.text < $1.text })
        else { return unauthorized }
        let name = String(decoding: pair[..<colon], as: UTF8.self)
        // Browsers send the password for one area to others, too. That is no guess, though it lets nobody in there.
        let hash = area.users[name] ?? privatePages.hash(for: name)
        let question = PasswordQuestion(
            password: Array(pair[(colon + 1)...]), hash: hash ?? decoy, isHopeless: hash == nil, asker: asker)
        let checked = visitor.checked.flatMap { $0.question == question ? $0.verdict : nil }
        switch checked ?? privatePages.passwords.known(question) {
        case .right: return area.users[name] == nil ? unauthorized : nil
        case .wrong: return unauthorized
        case .busy: return tooBusy
        case .tooOften(let seconds): return tooOften(seconds)
        case nil:
            var response = unauthorized
            response.question = question
            return response
        }
    }

    func tooOften(_ seconds: Int) -> Response {
        BuiltInPages.response(
            .tooManyRequests, "There were too many wrong passwords. Try again in \(seconds) seconds.", node: node
        ) {
            $0.add("Cache-Control", "no-store")
            $0.add("Retry-After", String(seconds))
        }
    }

    /// Asks for a name and a password.
    var unauthorized: Response {
        BuiltInPages.response(.unauthorized, "You need a name and a password for this page.", node: node) {
            $0.add("WWW-Authenticate", "Basic realm=\"private pages\", charset=\"UTF-8\"")
            $0.add("Cache-Control", "no-store")
        }
    }
}

extension ResponseHead {
    /// Lets nobody but the visitor's own browser keep the response, whatever the site says.
    mutating func keepFromSharedCaches() {
        let lines = String(buffer: bytes).split(separator: "\r\n", omittingEmptySubsequences: true)
        let isKept = { (line: Substring) in !HeaderField.concernsCaches(String(line.prefix { $0 != ":" })) }
        guard let first = lines.first else { return }
        // What no one may keep stays so.
        let isForNobody = lines.contains { !isKept($0) && $0.lowercased().contains("no-store") }
        rewrite([first] + lines.dropFirst().filter(isKept))
        add("Cache-Control", isForNobody ? "no-store" : "private, no-cache")
    }
}
