import ClusterState
import Releases
import Testing
import Wire

@testable import Publishing

@Suite("The release that all nodes serve")
struct SiteReplicationTests {
    private static let session = Session(node: node(1), bootCounter: 1, salt: 1)

    private func published(_ number: UInt8, as count: UInt64 = 0) -> PublishedRelease {
        PublishedRelease(Edition(number: count, publisher: node(1), release: release(number)))
    }

    /// The releases that these actions change over to.
    private func changes(in actions: [SiteReplication.Action]) -> [ReleaseID] {
        actions.compactMap { if case .activate(let release) = $0 { release.edition.release } else { nil } }
    }

    /// Completes the writes that `actions` request, and returns the resulting actions.
    private func store(_ actions: [SiteReplication.Action], for replication: inout SiteReplication) -> [SiteReplication
        .Action]
    {
        var (left, done) = (actions, [] as [SiteReplication.Action])
        while !left.isEmpty {
            let action = left.removeFirst()
            done.append(action)
            if case .persist(_, let number) = action { left += replication.persistCompleted(number, at: .zero) }
        }
        return done
    }

    @Test("a node that was off while its cluster published has an old page also after all have got a new key by hand")
    func leavingOneByOne() {
        var network = ReplicationNetwork(3)
        network.publish(release(1), on: 1)
        network.separate()
        network.publish(release(2), on: 1)
        network.publish(release(2), on: 2)
        for number in 1...3 as ClosedRange<UInt64> { network.tell(number) { $0.joinCluster(withKey: 9, at: $1) } }
        // The one with the old page leads.
        network.introduce(leader: 3)
        #expect(network.nodes[node(3)]?.isBehind == true)
        #expect(network.nodes[node(1)]?.isBehind == false)
        network.run(for: .seconds(10))
        #expect(network.nodes.values.allSatisfy { $0.served?.release == release(2) && !$0.isBehind })
    }

    @Test(
        "a node that is behind retries a full disk within four seconds, and others back off", arguments: [true, false])
    func fullDisk(isBehind: Bool) {
        var replication = SiteReplication(Self.session, keyFingerprints: [7], persisted: nil, active: nil)
        _ = replication.rollBack(to: published(1), at: .zero)
        for seconds in isBehind ? [2, 4, 4, 4, 4] : [2, 4, 8, 16, 16] {
            replication.isBehind = isBehind
            _ = replication.releaseFailed(release(1), .noSpace, at: .zero)
            #expect(replication.targetState == .stuck(.noSpace, until: Instant.zero.advanced(by: .seconds(seconds))))
        }
    }

    @Test("a release that comes while a node changes over to the one before waits for that")
    func hurry() throws {
        var replication = SiteReplication(Self.session, keyFingerprints: [7], persisted: nil, active: nil)
        let (first, actions) = replication.publish(published(1), at: .zero)
        #expect(changes(in: store(actions, for: &replication)) == [release(1)])
        let (second, more) = replication.publish(published(2), at: .zero)
        #expect(changes(in: store(more, for: &replication)).isEmpty)
        // The power fails between the change and the note that it was made.
        #expect(SiteReplication.servedRelease(from: replication.encodedState, active: release(1)) == release(1))
        let last = store(replication.activationCompleted(first.edition, at: .zero), for: &replication)
        #expect(replication.served == first.edition)
        #expect(changes(in: last) == [release(2)])
        _ = replication.activationCompleted(second.edition, at: .zero)
        #expect(replication.served == second.edition && !replication.report.isChanging)
    }

    @Test("a node that takes a new identity during an activation knows what it serves")
    func newIdentity() {
        var previous = SiteReplication(Self.session, keyFingerprints: [7], persisted: nil, active: nil)
        let (first, actions) = previous.publish(published(1), at: .zero)
        _ = store(actions, for: &previous)
        var next = SiteReplication(Self.session, keyFingerprints: [7], persisted: previous.encodedState, active: nil)
        next.inheritActivation(from: previous)
        let resumed = next.reconcile(at: .zero)
        #expect(changes(in: store(resumed, for: &next)) == [release(1)])
        _ = next.activationCompleted(first.edition, at: .zero)
        #expect(next.served == first.edition && !next.report.isChanging)
    }

    @Test("one that another has overtaken before anybody saw it is on the list without a number")
    func unseen() {
        var replication = SiteReplication(Self.session, keyFingerprints: [7], persisted: nil, active: nil)
        let (first, actions) = replication.publish(published(1), at: .zero)
        _ = store(actions, for: &replication)
        _ = replication.activationCompleted(first.edition, at: .zero)
        // A command that was stopped has begun to publish this.
        _ = replication.publish(published(2), at: .zero)
        let (third, more) = replication.publish(published(3), at: .zero)
        _ = store(more, for: &replication)
        _ = replication.activationCompleted(third.edition, at: .zero)
        #expect(replication.releaseList.releases.map(\.edition.release) == [release(3), release(1), release(2)])
        #expect(replication.releaseList.releases.map(\.edition.number) == [3, 1, 0])
    }

    @Test("going back and forth costs no other release")
    func backAndForth() throws {
        var network = ReplicationNetwork(2)
        for number in 1...12 as ClosedRange<UInt8> { network.publish(release(number), on: 1) }
        for _ in 1...20 {
            for number in [11, 12] as [UInt8] {
                let earlier = try #require(
                    network.nodes[node(1)]?.releaseList.releases.first { $0.edition.release == release(number) })
                network.tell(1) { $0.rollBack(to: earlier, at: $1).actions }
                network.run(for: .seconds(1))
            }
        }
        for replication in network.nodes.values {
            let releases = replication.releaseList.releases.map(\.edition.release)
            #expect(Set(releases) == Set((3...12 as ClosedRange<UInt8>).map(release)))
            #expect(releases.count < 30)
        }
        #expect(Set(network.nodes.values.map(\.records.digest)).count == 1)
    }

    @Test("what was removed stays so, whoever has it under an earlier number")
    func removal() throws {
        var records = SharedRecords()
        let (old, new) = (published(1, as: 1), published(1, as: 5))
        records.merge(try #require(ReleaseList.record(of: new)))
        #expect(ReleaseList(records).releases.count == 1)
        _ = records.set(ReleaseList.recordName(of: new), to: nil, by: node(1))
        records.merge(try #require(ReleaseList.record(of: old)))
        #expect(ReleaseList(records).releases.isEmpty)
        records.merge(try #require(ReleaseList.record(of: published(1, as: 6))))
        #expect(ReleaseList(records).releases.map(\.edition.number) == [6], "somebody wants it again")
    }

    @Test("a node whose notes are damaged goes on with what visitors got last")
    func damage() {
        let damaged: [UInt8] = [1, 2, 3]
        #expect(!SiteReplication.isIntact(damaged))
        #expect(SiteReplication.servedRelease(from: damaged, active: release(1)) == release(1))
        let replication = SiteReplication(Self.session, keyFingerprints: [7], persisted: damaged, active: release(1))
        #expect(
            replication.localSite?.release.edition.release == release(1) && replication.localSite?.isPackaged == false)
    }

    @Test(
        "after a power cut, a release is listed with its stamp if the store had activated it", arguments: [false, true])
    func interruptedActivation(isActivated: Bool) {
        var replication = SiteReplication(Self.session, keyFingerprints: [7], persisted: nil, active: nil)
        replication.clock.milliseconds = 1_800_000_000_000
        let (new, actions) = replication.publish(published(1), at: .zero)
        #expect(changes(in: store(actions, for: &replication)) == [release(1)])
        // The second start reads what the first one has written.
        for _ in 1...2 {
            replication = SiteReplication(
                Self.session, keyFingerprints: [7], persisted: replication.encodedState,
                active: isActivated ? release(1) : nil)
            #expect(replication.target == (isActivated ? new : nil))
            #expect(replication.releaseList.releases == (isActivated ? [new] : []))
            #expect(replication.records.count == (isActivated ? 1 : 0))
        }
    }
}
