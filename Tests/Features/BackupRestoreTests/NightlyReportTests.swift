import Alerting
import ClusterState
import ControlAPI
import Settings
import Testing

@testable import BackupRestore

@Suite struct NightlyReportTests {
    /// A state as the first version stored it.
    private static let stored = """
        {"attempts":3,"failures":0,"lastComplete":"bramble-0a1b2c3d-000003-2027-01-15-9f3e.tar.age",\
        "lastGood":{"bytes":2048,"complete":true,"destination":"the USB stick",\
        "name":"bramble-0a1b2c3d-000003-2027-01-15-9f3e.tar.age","node":"pi-oak","time":1800000000},\
        "localTime":1800003600,"target":7}
        """
    private static let run = NightlyState.Run(id: 1, node: "", nodeName: "pi-oak", target: 7, attempt: 4)

    private func report(
        hoursLater hours: Int?, isKeySaved: Bool = true, _ change: (inout NightlyState) -> Void = { _ in }
    )
        -> NightlyReport
    {
        var state = NightlyState(Array(Self.stored.utf8))
        change(&state)
        return NightlyReport(
            settings: BackupSettings(), state: state, isKeySaved: isKeySaved,
            now: hours.map { UInt64(1_800_000_000 + $0 * 3600) })
    }

    @Test func aRecentBackupHasItsAgeAndNoWarning() {
        let report = report(hoursLater: 30)
        #expect(report.status.state == .ok && report.status.ageSeconds == 108_000 && report.status.attempts == 3)
        #expect(report.conditions.isEmpty)
    }

    @Test(arguments: [nil, -5])
    func withoutAUsableClockThereIsNoAge(hours: Int?) { #expect(report(hoursLater: hours).status.ageSeconds == nil) }

    @Test func anOldBackupRaisesAnAlertUnlessTheNextIsRunning() {
        let old = report(hoursLater: 75)
        #expect(old.conditions.map(\.details) == ["The last good backup is 3 days old."])
        #expect(old.conditions.map(\.code) == [.backup])
        #expect(report(hoursLater: 75) { $0.running = Self.run }.conditions.map(\.isRetrying) == [true])
        #expect(report(hoursLater: 75, isKeySaved: false).conditions.last?.details == NightlyReport.keyAdvice)
        #expect(report(hoursLater: 1, isKeySaved: false).conditions.map(\.code) == [.backupKey])
    }

    @Test func theGroupBrambleMayNeitherUseNorRedirectBackups() {
        let edits = [SettingEdit(SettingKey(["backup", "endpoint"]), to: nil)]
        for (userID, isAllowed) in [(UInt32(0), true), (54321, false)] {
            #expect((SettingPermissions.refusal(of: edits, by: userID) == nil) == isAllowed)
            #expect((NightlyRequest(.list).refusal(of: .user(userID)) == nil) == isAllowed)
        }
    }

    @Test func aCopyThatMayBeInconsistentIsReported() {
        let report = report(hoursLater: 0) { $0.lastGood?.inconsistency = "The app shop changed its files." }
        #expect(report.conditions.map(\.code) == [.backupInconsistent])
    }

    @Test func anIncompleteBackupIsReportedAndTheLastCompleteOneIsRemembered() {
        var backup = NightlyStatus.Backup(name: "next", destination: "", node: "", bytes: 1, time: 1_800_000_000)
        (backup.complete, backup.warning) = (false, String(repeating: "\"\u{1b}", count: 5000))
        let report = report(hoursLater: 0) { $0.succeed(Self.run, with: backup) }
        #expect(report.state.lastComplete == "bramble-0a1b2c3d-000003-2027-01-15-9f3e.tar.age")
        #expect(report.conditions.map(\.code) == [.backup])
        #expect(report.state.bytes.count < 2000 && NightlyState(report.state.bytes) == report.state)
    }
}
