import Testing
import Wire

@testable import ClusterState

@Suite("The dashboard's records")
struct DashboardRecordsTests {
    private static func password(_ hash: String?) -> DashboardPassword {
        var random = SystemRandomNumberGenerator()
        return DashboardPassword(hash: hash, using: &random)
    }

    @Test("only the owner replaces a password, also one that was removed", arguments: ["old", nil])
    func replacing(hash: String?) {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        let sources: [DashboardPassword.Source] = [.newCard, .firstInBrowser, .owner]
        _ = replica.setPassword(Self.password(hash), for: .admin, source: .owner)
        #expect(replica.records.password(.admin)?.hash == hash && replica.records.hasEverHadPassword(.admin))
        let results = sources.map { replica.setPassword(Self.password("new"), for: .admin, source: $0) }
        #expect(results == [false, false, true] && replica.records.password(.admin)?.hash == "new")
        #expect(!replica.records.hasEverHadPassword(.read))
    }

    @Test(
        "after a partition, the owner wins over the browser, and the browser over a new card",
        arguments: [
            (.owner, .firstInBrowser), (.firstInBrowser, .newCard),
        ] as [(DashboardPassword.Source, DashboardPassword.Source)], [1, 2])
    func concurrent(sources: (winner: DashboardPassword.Source, loser: DashboardPassword.Source), winner: Int) {
        var network = ReplicaNetwork(2)
        network.partition()
        network.change(winner) { _ = $0.setPassword(Self.password("winner"), for: .admin, source: sources.winner) }
        network.change(3 - winner) { _ = $0.setPassword(Self.password("loser"), for: .admin, source: sources.loser) }
        network.heal()
        #expect(network.replicas.map { $0.records.password(.admin)?.hash } == ["winner", "winner"])
    }

    @Test("a reset that is replayed after a restart replaces only earlier passwords", arguments: [false, true])
    func replayedReset(hasLaterChange: Bool) throws {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        _ = replica.setPassword(Self.password("old"), for: .admin, source: .owner)
        let text = try #require(PasswordReset(Self.password("card"), after: replica)).text
        #expect(PasswordReset(text: text.replacing("63617264", with: "63617265")) == nil)
        replica.clock.milliseconds = 1_800_000_000_000
        if hasLaterChange { _ = replica.setPassword(Self.password("later"), for: .admin, source: .owner) }
        let reset = try #require(PasswordReset(text: text))
        #expect(reset.isSettled(in: replica.records) == hasLaterChange)
        reset.apply(to: &replica)
        #expect(replica.records.password(.admin)?.hash == (hasLaterChange ? "later" : "card"))
        #expect(reset.isSettled(in: replica.records) && replica.records.lostPassword(.admin) == nil)
    }

    @Test("a node that has missed many removals keeps the password and the sign-out that only it has")
    func staleNode() {
        var network = ReplicaNetwork(2)
        network.change(1) { _ = $0.setPassword(Self.password("old"), for: .admin, source: .owner) }
        network.partition()
        network.change(2) {
            _ = $0.setPassword(Self.password("new"), for: .admin, source: .owner)
            _ = $0.signOut(9, role: .read, expiryHour: 5)
        }
        network.change(1) { replica in
            for number in 0..<2 * Tombstones.limit {
                for value in [[1], nil] as [[UInt8]?] { replica.set("other \(number)", to: value) }
            }
        }
        network.heal()
        #expect(network[1].records.password(.admin)?.hash == "new" && network[1].records.isSignedOut(9))
    }

    @Test("the session clock advances once if all nodes advance it, and never goes back")
    func clock() {
        var network = ReplicaNetwork(3)
        network.change(1) { _ = $0.signOut(9, role: .admin, expiryHour: 2) }
        network.partition()
        for number in 1...3 { network.change(number) { $0.advanceSessionClock(from: 0) } }
        network.heal()
        #expect(network.replicas.allSatisfy { $0.records.sessionHour == 1 && $0.records.isSignedOut(9) })
        network.change(1) { $0.advanceSessionClock(from: 1) }
        network.change(2) { $0.advanceSessionClock(from: 0) }
        #expect(network.replicas.allSatisfy { $0.records.sessionHour == 2 && !$0.records.isSignedOut(9) })
    }

    @Test("too many sign-outs end all sessions of their role, and leave the other role alone")
    func overflow() {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        _ = replica.signOut(1000, role: .admin, expiryHour: 5)
        for session in 0..<UInt64(SignOut.maxCount) { _ = replica.signOut(session, role: .read, expiryHour: 5) }
        #expect(replica.records.sessionGeneration(.read) == 0)
        _ = replica.signOut(500, role: .read, expiryHour: 5)
        #expect(DashboardRole.allCases.map(replica.records.sessionGeneration) == [0, 1])
        #expect(replica.records.values(of: SignOut.self).count == 1 && replica.records.isSignedOut(1000))
    }
}
