import ControlAPI
import Settings
import Testing

@testable import DeploySources

@Suite struct SourceCheckTests {
    private func advice(_ repository: String, build: String = "") -> [String] {
        var source = SourceSettings()
        (source.repository, source.buildCommand) = (repository, build)
        let findings = SourceChecks.findings([source]) { $0 == "git" || $0 == "git-lfs" }
        return findings.compactMap(\.advice)
    }

    @Test func aCardIsNotToldToInstallAndADownloadedHugoIsNotMissed() {
        var (jekyll, hugo) = (SourceSettings(), SourceSettings())
        (jekyll.buildCommand, hugo.buildCommand, hugo.hugoVersion) = ("jekyll build", "hugo", "0.150.0")
        let findings = SourceChecks.findings([jekyll, hugo], isCard: true) { $0.hasPrefix("git") }
        #expect(findings.compactMap(\.advice) == ["Build the site elsewhere, and publish the result."])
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
