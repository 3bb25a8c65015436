internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Tokens, with which programs on the local network publish.
extension NodeLoop {
    /// Lets programs publish with a new token, on every node.
    func newToken(_ name: String, _ digest: String, at now: Instant) -> ControlReply {
        guard !node.snapshot.site.tokens.contains(where: { $0.name == name }) else {
            return .failed(
                "there is a token with the name \(name) already. Choose another name, or revoke that one first with `bramble "
                    + "token revoke`")
        }
        let time = WallClock.isSet ? UInt64(max(0, Glibc.time(nil))) : 0
        guard let hash = ObjectID(digest.lowercased())?.bytes,
            let token = UploadToken(name: name, time: time, digest: hash)
        else { return .failed("the \"digest\" must be a SHA-256 in hexadecimal digits") }
        guard change({ $0.add(token, at: now) }, at: now) else {
            return .failed("there are too many tokens. `bramble token list` shows them. Revoke some that nobody uses")
        }
        return .done("the token \(name) works on every node")
    }

    /// The tokens that there are.
    func listTokens() -> ControlReply {
        var reply = ControlReply.done()
        reply.tokens = node.snapshot.site.tokens.map(TokenStatus.init)
        return reply
    }

    /// Lets nobody publish with a token any more, on every node.
    func revokeToken(_ name: String, at now: Instant) -> ControlReply {
        guard change({ $0.revokeToken(name, at: now) }, at: now) else {
            return .failed("there is no token with the name \(name). `bramble token list` shows those that there are")
        }
        return .done(
            "the token \(name) is revoked on every node. Nodes that are off hear of it before they take anything again")
    }

    /// Says whether there was something to change.
    private func change(_ change: (inout SiteAgreement) -> [SiteAgreement.Action]?, at now: Instant) -> Bool {
        var isDone = false
        perform(
            node.changeSite(at: now) { agreement in
                let actions = change(&agreement)
                isDone = actions != nil
                return actions ?? []
            })
        return isDone
    }
}
