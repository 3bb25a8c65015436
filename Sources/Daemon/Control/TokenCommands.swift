internal import ClusterState
internal import ControlAPI
internal import Glibc
internal import HomeRecords
internal import LinuxPlatform
internal import Releases

/// The commands that manage the tokens with which programs publish or use the dashboard's API.
enum TokenCommands {
    /// Adds a token, given its SHA-256 digest.
    static func add(_ name: String, digest: String, scope: TokenScope, home: HomeID?, to replica: inout RecordReplica)
        -> ControlReply
    {
        guard !replica.records.tokens.contains(where: { $0.name == name }) else {
            return .failure(
                "there is a token with the name \(name) already. Choose another name, or revoke that one first with `bramble "
                    + "token revoke`")
        }
        let time = WallClock.isSynchronized ? UInt64(max(0, Glibc.time(nil))) : 0
        guard let hash = ObjectID(digest.lowercased())?.bytes,
            let token = UploadToken(name: name, time: time, digest: hash, scope: scope)
        else { return .failure("the \"digest\" must be a SHA-256 in hexadecimal digits") }
        guard replica.add(token, home: home?.value) else {
            return .failure("there are too many tokens. `bramble token list` shows them. Revoke some that nobody uses")
        }
        return .success()
    }

    static func list(_ records: SharedRecords) -> ControlReply {
        ListTokens.reply(TokenList(tokens: records.tokens.map(TokenStatus.init)))
    }

    static func revoke(_ name: String, in replica: inout RecordReplica) -> ControlReply {
        guard replica.revokeToken(named: name) else {
            return .failure("there is no token with the name \(name). `bramble token list` lists them all")
        }
        return .success()
    }
}
