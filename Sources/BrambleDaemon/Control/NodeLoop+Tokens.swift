internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Managing the tokens with which programs on the local network publish.
extension NodeLoop {
    /// Adds a publishing token, given its SHA-256 digest, on every node.
    func addToken(_ name: String, _ digest: String, at now: Instant) -> ControlReply {
        guard !node.snapshot.site.tokens.contains(where: { $0.name == name }) else {
            return .failure(
                "there is a token with the name \(name) already. Choose another name, or revoke that one first with `bramble "
                    + "token revoke`")
        }
        let time = WallClock.isSynchronized ? UInt64(max(0, Glibc.time(nil))) : 0
        guard let hash = ObjectID(digest.lowercased())?.bytes,
            let token = UploadToken(name: name, time: time, digest: hash)
        else { return .failure("the \"digest\" must be a SHA-256 in hexadecimal digits") }
        guard applyTokenChange({ $0.add(token, at: now) }, at: now) else {
            return .failure("there are too many tokens. `bramble token list` shows them. Revoke some that nobody uses")
        }
        return .success("the token \(name) works on every node")
    }

    /// Lists the existing tokens.
    func listTokens() -> ControlReply {
        var reply = ControlReply.success()
        reply.tokens = node.snapshot.site.tokens.map(TokenStatus.init)
        return reply
    }

    /// Revokes a token on every node.
    func revokeToken(_ name: String, at now: Instant) -> ControlReply {
        guard applyTokenChange({ $0.revokeToken(name, at: now) }, at: now) else {
            return .failure("there is no token with the name \(name). `bramble token list` shows those that there are")
        }
        return .success(
            "the token \(name) is revoked on every node. Nodes that are off hear of it before they take anything again")
    }

    /// Applies a change to the replicated tokens. Returns false if the closure rejects it by returning nil.
    private func applyTokenChange(_ change: (inout SiteReplication) -> [SiteReplication.Action]?, at now: Instant)
        -> Bool
    {
        var didChange = false
        perform(
            node.updateSite(at: now) { replication in
                let actions = change(&replication)
                didChange = actions != nil
                return actions ?? []
            })
        return didChange
    }
}
