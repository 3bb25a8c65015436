import ClusterState
import Dashboard
import Wire

/// Targets for the dashboard's sessions, passwords and tokens.
extension FuzzTarget {
    /// The records of a cluster with both passwords, and one session for each.
    private static let signedIn: (records: SharedRecords, sessions: [String]) = {
        var (replica, random) = (
            RecordReplica(node: NodeID(high: 1, low: 1), keyFingerprint: 1), SeededGenerator(seed: 1)
        )
        let sessions = DashboardRole.allCases.map { role in
            let password = DashboardPassword(hash: "hash", using: &random)
            _ = replica.setPassword(password, for: role, source: .owner)
            return SessionToken(role: role, id: 7, password: password, records: replica.records, time: 1000).text
        }
        return (replica.records, sessions)
    }()

    /// A session has one spelling, and only those that were issued are valid.
    static let sessionToken = FuzzTarget("session-token", maxLength: 400) {
        signedIn.sessions.map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        let session = SessionToken(text)
        try require(session == nil || session?.text == text, "a session has two spellings")
        let isValid = session?.isValid(in: signedIn.records, time: 1000) ?? false
        try require(isValid == signedIn.sessions.contains(text), "the wrong session is valid")
    }

    /// Tokens and passwords from a peer survive a round trip, and so does the text of a scope.
    static let accessRecords = FuzzTarget("access-records", maxLength: 900) {
        let scopes = ["sites", "site:blog.example.org", "app:book", "admin"]
        let tokens = scopes.compactMap { TokenScope($0) }.compactMap {
            UploadToken(name: "ci", time: 1, digest: Array(0..<32), scope: $0)
        }
        let passwords = signedIn.records.values(of: DashboardPassword.kind).map(\.value)
        return tokens.map { encode($0) } + passwords + scopes.map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        if let token = decode(UploadToken.self, bytes) {
            try require(decode(UploadToken.self, encode(token)) == token, "encoding changes a token")
            try require((token.scope == .sites) == (bytes.first != 0), "an older version reads another scope")
        }
        if let password = decode(DashboardPassword.self, bytes) {
            try require(decode(DashboardPassword.self, encode(password)) == password, "encoding changes a password")
        }
        guard let scope = TokenScope(String(decoding: bytes, as: UTF8.self)) else { return }
        try require(TokenScope(scope.description) == scope, "a scope changes")
    }

    private static func encode(_ value: some RecordValue) -> [UInt8] {
        var writer = ByteWriter()
        value.write(to: &writer)
        return writer.bytes
    }

    private static func decode<Value: RecordValue>(_: Value.Type, _ bytes: [UInt8]) -> Value? {
        var reader = ByteReader(bytes)
        return try? Value(from: &reader)
    }
}
