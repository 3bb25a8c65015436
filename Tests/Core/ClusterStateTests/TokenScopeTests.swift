import Testing
import Wire

@testable import ClusterState

@Suite("Tokens with scopes")
struct TokenScopeTests {
    private static let longestHost =
        (0..<3).map { _ in String(repeating: "a", count: 63) + "." }.joined()
        + String(repeating: "b", count: 61)
    static let scopes = ["site", "site:blog.example.org", "site:\(longestHost)", "app:guest-book2", "read", "admin"]

    @Test("a scope is read back from its text", arguments: scopes + ["sites"])
    func text(text: String) { #expect(TokenScope(text)?.description == text) }

    @Test(
        "anything else is no scope",
        arguments: ["", "all", "Admin", "admin:x", "sites:a.org", "site:", "site:a b", "app", "app:", "app:vps.tunnel"])
    func invalid(text: String) { #expect(TokenScope(text) == nil) }

    @Test("a token keeps its scope on all nodes, until it is revoked", arguments: scopes)
    func replication(text: String) throws {
        let scope = try #require(TokenScope(text))
        let token = try #require(UploadToken(name: "ci", time: 5, digest: Array(0..<32), scope: scope))
        var network = ReplicaNetwork(2)
        network.change(1) { _ = $0.add(token) }
        #expect(network[2].records.tokens == [token])
        #expect(network[2].records.tokenSlots.map(\.slot.group) == [scope.isPublishing ? .scoped : .local])
        network.change(2) { _ = $0.revokeToken(named: "ci") }
        #expect(network[1].records.tokens.isEmpty)
    }

    @Test("a version without scopes finds neither a name nor a slot in the record", arguments: scopes)
    func olderVersion(text: String) throws {
        let scope = try #require(TokenScope(text))
        let token = try #require(UploadToken(name: "ci", time: 5, digest: Array(0..<32), scope: scope))
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        _ = replica.add(token)
        let record = try #require(replica.records.values(of: "token").first)
        var reader = ByteReader(record.value)
        #expect(try reader.readString().isEmpty)
        #expect(UInt64(record.name.dropFirst("token ".count)) == nil)
    }

    @Test("a token without a scope is stored as it always was")
    func unscoped() throws {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        let digest = [UInt8](0..<32)
        _ = replica.add(try #require(UploadToken(name: "ci", time: 5, digest: digest)))
        let start: [UInt8] = [2, 99, 105, 0, 0, 0, 0, 0, 0, 0, 5]
        #expect(replica.records.values(of: "token").first?.value == start + digest)
        #expect(replica.records.tokens.map(\.scope) == [.sites])
    }
}
