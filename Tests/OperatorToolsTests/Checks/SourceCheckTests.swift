import ControlAPI
import Settings
import Testing

@testable import OperatorTools

@Suite struct SourceCheckTests {
    private func advice(_ repository: String, build: String = "") -> [String] {
        var source = Configuration.Source()
        (source.repository, source.buildCommand) = (repository, build)
        let findings = SourceChecks.findings([source]) { $0 == "git" || $0 == "git-lfs" }
        return findings.compactMap(\.advice)
    }

    @Test func onlyProgramsThatASourceNeedsAreMissed() {
        #expect(SourceChecks.findings([]) { _ in false }.isEmpty)
        #expect(advice("https://example.org/blog", build: "make").isEmpty)
        #expect(
            advice("git@example.org:blog", build: "hugo --minify") == [
                "Run `sudo apt install openssh-client`.", "Run `sudo apt install hugo`.",
            ])
    }
}
