import Alerting
import ControlAPI
import Testing
import Wire

@testable import AppData

private let (a, b, c) = (NodeID(high: 0, low: 1), NodeID(high: 0, low: 2), NodeID(high: 0, low: 3))
private let epoch = Epoch(generation: 1, revision: 7, tag: 0x0ABC)

private func snapshot(_ number: UInt32, time: UInt64 = 0) -> SnapshotID {
    SnapshotID(epoch: epoch, number: number, time: time)
}

private func copy(_ numbers: UInt32..., hasLocal: Bool = false) -> FolderCopy {
    FolderCopy(snapshots: numbers.map { snapshot($0) }, hasLocal: hasLocal, freeBytes: 100)
}

@Suite struct FolderTests {
    @Test func namesFromPeersHaveOnlyWhatTheHelperAccepts() throws {
        let final = SnapshotID(epoch: epoch, number: 3, time: 99, isFinal: true)
        #expect("\(final)" == "1-7-0abc-3-99-final")
        var random = SeededGenerator(seed: 1)
        for _ in 0..<20_000 {
            var text = Array("\(final)")
            text[Int.random(in: text.indices, using: &random)] = "09af-+ \n/.F".randomElement(using: &random)!
            guard let id = SnapshotID(String(text)) else { continue }
            #expect("\(id)".wholeMatch(of: /[0-9]+-[0-9]+-[0-9a-f]{4}-[0-9]+-[0-9]+(-final)?/) != nil)
            #expect(try JSONCoding.decode([SnapshotID].self, from: JSONCoding.encode([id])) == [id])
        }
    }

    @Test func historyKeepsHoursAndDaysEvenAfterAnIdleYear() {
        var copy = FolderCopy()
        for number in UInt32(0)..<10 * 144 {
            copy.snapshots.append(snapshot(number, time: UInt64(number) * 600))
            copy.snapshots.removeAll(where: Set(copy.expired).contains)
        }
        #expect(copy.snapshots.count == 6 + 24 + 4)
        #expect(copy.snapshots.first?.time == 4 * 86400 - 600)
        let last = copy.newest!
        copy.snapshots += (2000..<2010).map { snapshot($0, time: 400 * 86400 + UInt64($0)) }
        #expect(!copy.expired.contains(last))
    }

    @Test func theOwnerChoosesAmongSeveralOwnFolders() {
        var view = FolderView(
            node: a, keys: FolderKeys(), copies: [a: copy(), b: copy(hasLocal: true)], placed: [a, b, c])
        #expect(view.election(waitsForPeers: false) == .node(b))
        view.hasAbsentNode = true
        #expect(view.election(waitsForPeers: false) == .ambiguous)
        (view.hasAbsentNode, view.copies[c]) = (false, copy(hasLocal: true))
        #expect(view.election(waitsForPeers: false) == .ambiguous)
        view.keys?.record.choice = "\(c)"
        #expect(view.election(waitsForPeers: false) == .node(c))
    }

    @Test func copiesThatLagForTenMinutesNoLongerTakeOver() {
        var machine = FolderMachine(interval: .seconds(3600))
        let keys = FolderKeys(lease: .init(node: a, epoch: epoch, id: ""), record: FolderRecord(floor: snapshot(1)))
        var view = FolderView(
            node: a, keys: keys, copies: [a: copy(1, 2), b: copy(1), c: copy(1)], placed: [a, b, c], exists: true)
        (view.copies[a]!.live, view.copies[a]!.isRunning) = (epoch, true)
        func step(at seconds: Int) -> FolderMachine.Step? {
            machine.nextStep(in: view, at: Instant.zero.advanced(by: .seconds(seconds)), time: 0)
        }
        #expect(step(at: 0) == .snapshot(since: snapshot(2)))
        #expect(step(at: 599) == nil)
        #expect(step(at: 600) == .record(FolderRecord(floor: snapshot(2))))

        (view.node, view.copies[a], view.keys!.lease) = (b, nil, nil)
        #expect(view.election(waitsForPeers: false) == .node(b))
        view.keys?.record.floor = snapshot(2)
        #expect(view.election(waitsForPeers: false) == .outdated)
    }

    @Test func aTakeoverWaitsForTheFenceUnlessTheAppIsKnownToHaveStopped() {
        var (machine, now) = (FolderMachine(interval: .seconds(60)), Instant.zero)
        let keys = FolderKeys(record: FolderRecord(owner: "\(a)"))
        var view = FolderView(node: b, keys: keys, fenced: epoch, copies: [b: copy(1)], placed: [a, b, c])
        func delay(afterLeaseAt revision: Int) -> Int? {
            view.keys!.record.revision = revision
            return (0..<30).first { _ in
                now = now.advanced(by: .seconds(1))
                return machine.nextStep(in: view, at: now, time: 0) != nil
            }
        }
        #expect(delay(afterLeaseAt: 1) == 0)
        // This node hasn't seen these leases at all.
        #expect([delay(afterLeaseAt: 7), delay(afterLeaseAt: 8)] == [12, 12])
        view.copies[b]!.snapshots = [SnapshotID(epoch: epoch, number: 2, time: 0, isFinal: true)]
        view.fenced = nil
        #expect(delay(afterLeaseAt: 2) == 0)
        view.keys!.generation = 2
        #expect(delay(afterLeaseAt: 3) == 12)
    }

    @Test func onlyAFullVolumeDropsHistoryAndNeverTheParentOfATransfer() {
        var machine = FolderMachine(interval: .seconds(60))
        let keys = FolderKeys(lease: .init(node: a, epoch: epoch, id: ""))
        var view = FolderView(
            node: b, keys: keys, copies: [a: copy(3), b: copy(1, 2, 3), c: copy(1)], placed: [a, b, c])
        (view.copies[a]!.live, view.copies[b]!.volumeBytes) = (epoch, 300)
        #expect(machine.nextStep(in: view, at: .zero, time: 0) == nil)
        view.copies[b]!.freeBytes = 10
        #expect(machine.nextStep(in: view, at: .zero, time: 0) == .drop(snapshot(2), forRoom: true))
    }

    @Test func requestsWaitForATakeoverButNotForTheOwnersChoice() {
        var machine = FolderMachine(interval: .seconds(60))
        var view = FolderView(node: b, keys: FolderKeys(), copies: [b: copy(1), c: copy(1)], placed: [a, b, c])
        func role(at seconds: Int, after current: FolderRole = .standby) -> FolderRole {
            machine.role(after: current, in: view, at: Instant.zero.advanced(by: .seconds(seconds)))
        }
        #expect([role(at: 0), role(at: 44), role(at: 45)] == [.moving, .moving, .standby])
        view.copies[b]?.isRunning = true
        #expect(role(at: 50).isOwner)
        #expect(role(at: 51, after: .owner(since: .zero)) == .owner(since: .zero))
        view.copies[b]?.isRunning = false
        #expect(role(at: 52) == .moving)
        view.keys?.record.floor = snapshot(2)
        #expect(role(at: 53) == .standby)
    }

    @Test func withoutEtcdADownloadHasTheLiveFolderUnlessAnotherNodeHasGoneOn() {
        var view = FolderView(node: a, copies: [a: copy(1, 2), b: copy(1, 2)])
        view.copies[a]?.live = epoch
        #expect(view.current == FolderVersion(node: a, name: .live))
        let later = SnapshotID(epoch: Epoch(generation: 1, revision: 9, tag: 1), number: 1, time: 0)
        view.copies[b]?.snapshots.append(later)
        #expect(view.current == FolderVersion(node: b, name: .snapshot(later)))
    }

    @Test func wearAdviceIgnoresABurst() {
        var (meter, count) = (WearMeter(), UInt64(0))
        func write(_ megabytes: UInt64, hours: Int) {
            for _ in 0..<hours {
                count += megabytes * 1_000_000
                meter.add(count: count)
            }
        }
        write(5, hours: 5)
        write(20_000, hours: 3)
        #expect(meter.excess == nil)
        write(1000, hours: 24)
        #expect(meter.excess == 24_000_000_000)
        #expect(meter.advice?.code == .cardWear)
        meter.add(count: 0)
        #expect(meter.excess == nil)
    }
}
