import ControlAPI
import Testing

@testable import BackupRestore
@testable import OperatorTools
@testable import Settings

@Suite("bramble check: backups")
struct BackupCheckTests {
    @Test("a missing age is only a problem if there are nightly backups")
    func missingProgram() {
        var backup = BackupSettings()
        #expect(BackupCheck.findings(backup, hasAge: false).isEmpty)
        backup.destination = .stick
        #expect(BackupCheck.findings(backup, hasAge: true).isEmpty)
        #expect(BackupCheck.findings(backup, hasAge: false).map(\.severity) == [.problem])
    }
}
