import ControlAPI
import Glibc
import LinuxPlatform
import Testing

@testable import Hooks
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

@Suite struct HookCheckTests {
    let directory: TemporaryFolder

    init() throws { directory = try TemporaryFolder() }

    @Test("without hooks there is nothing to say")
    func none() { #expect(HookChecks.findings(HookSettings()).isEmpty) }

    @Test(
        "a program that could not be run, or that everyone could change, is a problem",
        arguments: [
            (mode_t(0o755), Finding.Severity.good, ""), (0o700, .good, ""), (0o644, .problem, "chmod a+x"),
            (0o757, .problem, "chmod o-w"),
        ])
    func modes(mode: mode_t, severity: Finding.Severity, advice: String) throws {
        let path = directory.file("hook")
        try TestFiles.write("#!/bin/sh\n", to: path)
        chmod(path, mode)
        var hooks = HookSettings()
        hooks.onFault = [path, "now"]
        let findings = HookChecks.findings(hooks)
        #expect(findings.map(\.severity) == [severity] && findings[0].subject == "hook on_fault")
        #expect((findings[0].advice ?? "").hasPrefix(advice))
    }

    @Test("so is one in a directory that everyone can change")
    func directoryOfEveryone() throws {
        let path = directory.file("hook")
        try TestFiles.write("#!/bin/sh\n", to: path)
        chmod(path, 0o755)
        chmod(directory.path, 0o777)
        let finding = HookChecks.checkProgram(path, subject: "hook")
        #expect(finding.severity == .problem && finding.advice == "chmod o-w \(directory.path).")
    }

    @Test("so is one that is not there, or is no file")
    func missing() {
        #expect(HookChecks.checkProgram(directory.file("none"), subject: "hook").severity == .problem)
        #expect(HookChecks.checkProgram(directory.path, subject: "hook").severity == .problem)
    }
}
