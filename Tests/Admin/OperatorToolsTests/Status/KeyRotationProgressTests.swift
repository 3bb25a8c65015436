import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

struct KeyRotationProgressTests {
    private static func report(
        newest: String = "new", older: [String] = ["old"], phase: KeyStatus.Phase = .spreading,
        lacking: [(String, MemberStatus.State)] = [], isStoring: Bool = false
    ) -> StatusReport {
        func absentee(_ name: String, _ state: MemberStatus.State) -> KeyStatus.OutdatedMember {
            KeyStatus.OutdatedMember(id: name, name: name, state: state, canReceiveKeys: true)
        }
        var report = SampleReports.healthy
        report.cluster.keys = KeyStatus(
            phase: phase, generation: 1, newest: .init(fingerprint: newest, tag: "m"),
            older: older.map { .init(fingerprint: $0, tag: "m") }, dropped: [],
            membersLackingNewest: lacking.map(absentee),
            membersAcceptingDropped: [], isStoring: isStoring, configuredKeyState: "current")
        return report
    }

    @Test("a rotation is done when all that are up seal with the key, whoever is away")
    func rotation() throws {
        func progress(_ report: StatusReport) throws -> KeyRotationProgress {
            try #require(KeyRotationProgress(of: "new", isDrop: false, in: report))
        }
        #expect(try progress(Self.report(newest: "old", older: [], isStoring: true)).isRotationComplete == false)
        #expect(try progress(Self.report(newest: "old", older: [])).hasFailed)
        let waiting = try progress(Self.report(lacking: [("pi-fir", .alive), ("pi-oak", .dead), ("pi-elm", .left)]))
        #expect(
            !waiting.isRotationComplete && waiting.pendingNodes == ["pi-fir"]
                && waiting.offlineNodes == ["pi-oak", "pi-elm"])
        #expect(waiting.text(isDrop: false).contains("waiting for pi-fir"))
        #expect(try !progress(Self.report()).isRotationComplete, "it is everywhere, and not in use")
        let done = try progress(Self.report(phase: .sealing, lacking: [("pi-oak", .dead)]))
        #expect(done.isRotationComplete && !done.isDropComplete)
        #expect(done.text(isDrop: false).hasSuffix("use the key new"))
        let lost = try progress(Self.report(newest: "other", older: ["new", "old"], phase: .sealing))
        #expect(
            lost.isRotationComplete
                && lost.text(isDrop: false).contains("someone else changed the key at the same time"))
        #expect(lost.text(isDrop: false).hasSuffix("use the key other"))
    }

    @Test("a drop is done when no older key opens anywhere")
    func drop() throws {
        var report = Self.report(older: [], phase: .settled)
        var progress = try #require(KeyRotationProgress(of: "new", isDrop: true, in: report))
        #expect(progress.isDropComplete)
        report.cluster.keys?.membersAcceptingDropped = [
            .init(id: "1", name: "pi-fir", state: .alive, canReceiveKeys: true)
        ]
        progress = try #require(KeyRotationProgress(of: "new", isDrop: true, in: report))
        #expect(!progress.isDropComplete && progress.text(isDrop: true).contains("pi-fir"))
    }
}
