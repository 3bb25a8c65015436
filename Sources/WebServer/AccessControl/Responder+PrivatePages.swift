internal import NIOCore
internal import SiteRules

/// Pages that need a name and a password because the node's settings say so.
extension Responder {
    /// The response, if this visitor may have what is at `path`, which is that of an address or of a file.
    func withAccessControl(
        _ path: String, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo, _ response: () -> Response
    ) -> Response {
        guard let area = privatePages.area(of: path) else { return response() }
        if let rejection = accessDeniedResponse(area, head, in: bytes, for: client) { return rejection }
        var response = response()
        response.head.preventSharedCaching()
        return response
    }

    /// What a visitor gets who may not see an area, or not yet; nil for one who may.
    func accessDeniedResponse(
        _ area: PrivateArea, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo
    ) -> Response? {
        guard let userAndPassword = BasicAuthentication.credentials(head, in: bytes),
            let clientAddress = client.forwardedAddress ?? client.address,
            let colon = userAndPassword.firstIndex(of: UInt8(ascii: ":")),
            let decoy = area.users.values.min(by: { $0.text < $1.text })
        else { return unauthorized }
        let name = String(decoding: userAndPassword[..<colon], as: UTF8.self)
        // Browsers send the password for one area to others, too. That is no guess, though it lets nobody in there.
        let hash = area.users[name] ?? privatePages.hash(for: name)
        let check = PasswordCheck(
            password: Array(userAndPassword[(colon + 1)...]), hash: hash ?? decoy, isUnknownUser: hash == nil,
            clientAddress: clientAddress)
        let completed = client.completedPasswordCheck.flatMap { $0.check == check ? $0.result : nil }
        switch completed ?? privatePages.verifier.cachedResult(check) {
        case .correct: return area.users[name] == nil ? unauthorized : nil
        case .incorrect: return unauthorized
        case .busy: return tooBusy
        case .rateLimited(let seconds): return tooManyRequests(seconds)
        case nil:
            var response = unauthorized
            response.pendingPasswordCheck = check
            return response
        }
    }

    func tooManyRequests(_ seconds: Int) -> Response {
        BuiltInPages.response(
            .tooManyRequests, "There were too many wrong passwords. Try again in \(seconds) seconds.", node: nodeName
        ) {
            $0.add("Cache-Control", "no-store")
            $0.add("Retry-After", String(seconds))
        }
    }

    /// Asks for a name and a password.
    var unauthorized: Response {
        BuiltInPages.response(.unauthorized, "You need a name and a password for this page.", node: nodeName) {
            $0.add("WWW-Authenticate", "Basic realm=\"private pages\", charset=\"UTF-8\"")
            $0.add("Cache-Control", "no-store")
        }
    }
}

extension ResponseHead {
    /// Lets nobody but the visitor's own browser keep the response, whatever the site says.
    mutating func preventSharedCaching() {
        let lines = String(buffer: bytes).split(separator: "\r\n", omittingEmptySubsequences: true)
        let isKept = { (line: Substring) in !HeaderField.controlsCaching(String(line.prefix { $0 != ":" })) }
        guard let first = lines.first else { return }
        // What no one may keep stays so.
        let isNoStore = lines.contains { !isKept($0) && $0.lowercased().contains("no-store") }
        replaceLines([first] + lines.dropFirst().filter(isKept))
        add("Cache-Control", isNoStore ? "no-store" : "private, no-cache")
    }
}
