import Alerting
import ClusterState
import FeatureKit
import HomeRecords
import Homes
import JobCoordination
import Publishing
import Testing
import Wire

@testable import HomeLinking
@testable import NodeCore
@testable import Settings

/// The conditions that have no row in `Tests/Lab/conditions`.
struct HomeConditionTests {
    private static let oak = NodeID(high: 1, low: 0)

    private func conditions(_ stored: StoredHomes, _ records: SharedRecords) -> [Condition] {
        var random = SeededGenerator(seed: 1)
        let configuration = Node.Configuration(
            name: "oak", httpPort: 80, sealingKeys: SealingKeys(ClusterKey(using: &random)), floatingAddresses: [])
        var node = Node(
            configuration, session: Session(node: Self.oak, bootCounter: 2, salt: 3),
            linkSecret: [UInt8](repeating: 1, count: 32), known: [], random: random, at: .zero
        ).snapshot
        node.records = records
        let view = NodeView(configuration: Configuration(nodeName: "oak"), node: node)
        return HomeStatusBuilder(stored: stored, view: view, now: .zero).conditions
    }

    @Test(arguments: [true, false]) func aLinkAtTheSharedTunnelsName(isUp: Bool) throws {
        let identities = try [1, 2].map { try #require(HomeIdentity(privateKey: [UInt8](repeating: $0, count: 32))) }
        let secret = InvitationSecret([UInt8](repeating: 9, count: 16))
        var editor = HomeEditor(StoredHomes(), spareIdentity: identities[0])
        _ = try editor.invite(
            Invitation(secret: secret, name: "parents", role: .full, guestAddresses: [], createdAt: 0, lifetime: 60),
            addresses: [try #require(HomeAddress("www.example.org"))])
        _ = try editor.admit(identities[1].publicKey, addresses: [], with: secret)
        var replica = RecordReplica(node: Self.oak, keyFingerprint: 1)
        replica.write(HomeLinkRecord(isReachable: isUp, since: 1), to: .link(to: identities[1].id))
        replica.write(JobState(Array("www.example.org".utf8), after: nil), to: RecordKey(VisitorNames.tunneledKey))
        let found = conditions(editor.stored, replica.records)
        #expect(found.map(\.code) == [isUp ? .homeAddress : .homeGone])
        #expect(found.first?.details.contains("tunnel add \(Ingress.Connector.unsharedName)") == true)
        #expect(AppSite.unshared.contains(AppSite.host(ofTunnel: Ingress.Connector.unsharedName)))
    }

    @Test func twoHomesThatJoinedWithOneCodeAndLagBehind() throws {
        let identities = try [1, 2, 3].map { try #require(HomeIdentity(privateKey: [UInt8](repeating: $0, count: 32))) }
        let secret = InvitationSecret([UInt8](repeating: 9, count: 16))
        var first = HomeEditor(StoredHomes(), spareIdentity: identities[0])
        _ = try first.invite(
            Invitation(secret: secret, name: "parents", role: .full, guestAddresses: [], createdAt: 0, lifetime: 60),
            addresses: [HomeAddress(ip: .v4(0x0A00_0064))])
        var second = first
        _ = try first.admit(identities[1].publicKey, addresses: [], with: secret)
        let other = try second.admit(identities[2].publicKey, addresses: [], with: secret)
        first.merge(other, from: HomeID(publicKey: identities[1].publicKey))
        var replica = RecordReplica(node: Self.oak, keyFingerprint: 1)
        replica.write(SyncProblems(["No."]), to: SyncProblems.key)
        let found = conditions(first.stored, replica.records).filter { !$0.isExpected }
        #expect(found.map(\.code) == [.homeDuplicate, .homeSync])
    }
}
