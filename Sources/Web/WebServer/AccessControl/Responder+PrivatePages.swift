internal import HTTPCore
internal import NIOCore
internal import SiteRules

/// Authentication for the private areas in the node's settings.
extension Responder {
    /// Returns `response()` if the client may access the URL or file at `path`, and a rejection otherwise.
    func withAccessControl(
        _ path: String, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo, _ response: () -> Response
    ) -> Response {
        guard let area = privatePages.area(of: path) else { return response() }
        if let rejection = accessDeniedResponse(area, head, in: bytes, for: client) { return rejection }
        var response = response()
        response.head.preventSharedCaching()
        return response
    }

    /// The response that denies access to `area`; nil if the client is authorized.
    ///
    /// If the password has yet to be verified, the response is a placeholder with `pendingPasswordCheck` set.
    func accessDeniedResponse(
        _ area: PrivateArea, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo
    ) -> Response? {
        guard let userAndPassword = BasicAuthentication.credentials(head, in: bytes),
            let clientAddress = client.forwardedAddress ?? client.address,
            let colon = userAndPassword.firstIndex(of: UInt8(ascii: ":")),
            let decoy = area.users.values.min(by: { $0.text < $1.text })
        else { return unauthorizedResponse }
        let name = String(decoding: userAndPassword[..<colon], as: UTF8.self)
        // Browsers send one area's password to other areas too. That grants no access, but must not count as a failed
        // guess.
        let hash = area.users[name] ?? privatePages.passwordHash(forUser: name)
        // An unknown user's password is checked against the decoy hash, so that timing doesn't reveal user names.
        let check = PasswordCheck(
            password: Array(userAndPassword[(colon + 1)...]), hash: hash ?? decoy, isUnknownUser: hash == nil,
            clientAddress: clientAddress)
        let completed = completedPasswordCheck.flatMap { $0.check == check ? $0.result : nil }
        switch completed ?? privatePages.verifier.cachedResult(check) {
        case .correct: return area.users[name] == nil ? unauthorizedResponse : nil
        case .incorrect: return unauthorizedResponse
        case .busy: return tooBusyResponse
        case .rateLimited(let seconds): return rateLimitedResponse(retryAfter: seconds)
        case nil:
            var response = unauthorizedResponse
            response.pendingPasswordCheck = check
            return response
        }
    }

    func rateLimitedResponse(retryAfter seconds: Int) -> Response {
        BuiltInPages.response(
            .tooManyRequests,
            "There were too many wrong passwords. Try again in \(seconds) second\(seconds == 1 ? "" : "s").",
            node: nodeName
        ) {
            $0.add("Cache-Control", "no-store")
            $0.add("Retry-After", String(seconds))
        }
    }

    /// The 401 response that asks for Basic authentication.
    var unauthorizedResponse: Response {
        BuiltInPages.response(.unauthorized, "You need a name and a password for this page.", node: nodeName) {
            $0.add("WWW-Authenticate", "Basic realm=\"private pages\", charset=\"UTF-8\"")
            $0.add("Cache-Control", "no-store")
        }
    }
}

extension ResponseHead {
    /// Replaces the site's caching headers so that only the client's own browser may cache the response.
    mutating func preventSharedCaching() {
        let lines = String(buffer: bytes).split(separator: "\r\n", omittingEmptySubsequences: true)
        let isKept = { (line: Substring) in !HeaderField.controlsCaching(String(line.prefix { $0 != ":" })) }
        guard let first = lines.first else { return }
        // Preserve `no-store`, which is stricter.
        let isNoStore = lines.contains { !isKept($0) && $0.lowercased().contains("no-store") }
        replaceLines([first] + lines.dropFirst().filter(isKept))
        add("Cache-Control", isNoStore ? "no-store" : "private, no-cache")
    }
}
