import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

@Suite("Why a program wasn't rolled out")
struct RolloutProgressTests {
    /// The message after a node has rejected the release, and runs `running` in this state.
    private func text(_ state: AppStatus.Upstream.State, running: String?) -> String {
        var instance = AppStatus.Upstream(node: SampleReports.oak, name: "pi-oak", state: state, sinceSeconds: 1)
        instance.release = running
        instance.failedRelease = "bbbbbbbb"
        var app = AppStatus(name: "guestbook", routes: ["/guestbook"], port: 8000, upstreams: [instance])
        app.release = running
        var report = SampleReports.healthy
        report.apps = [app]
        return RolloutProgress(of: "guestbook", "bbbbbbbb", after: running, in: report).text
    }

    @Test("a program that was started by hand is named as the cause")
    func portInUse() {
        #expect(text(.up, running: nil).hasPrefix("another program listens on port 8000 on pi-oak"))
    }

    @Test("a node that can't be reached is named in a line of its own, and not in the JSON")
    func unreachable() throws {
        var updated = AppStatus.Upstream(node: SampleReports.oak, name: "pi-oak", state: .up, sinceSeconds: 1)
        updated.release = "bbbbbbbb"
        var frozen = AppStatus.Upstream(node: "1", name: "pi-elm", state: .down, sinceSeconds: 1)
        frozen.isNodeUnreachable = true
        func progress(_ upstreams: [AppStatus.Upstream]) -> RolloutProgress {
            var app = AppStatus(name: "guestbook", routes: ["/guestbook"], port: 8000, upstreams: upstreams)
            app.release = "bbbbbbbb"
            var report = SampleReports.healthy
            report.apps = [app]
            return RolloutProgress(of: "guestbook", "bbbbbbbb", after: nil, in: report)
        }
        let (complete, partial) = (progress([updated]), progress([updated, frozen]))
        #expect(complete.unreachableNodesText == nil)
        #expect(partial.unreachableNodesText == "Not yet on pi-elm, which can't be reached.")
        #expect(partial.state == .live && partial.text == "guestbook is release bbbbbbbb on 1 node")
        #expect(try !JSONCoding.string(partial).contains("pi-elm"))
    }

    @Test("a failed rollout isn't over until the previous release is back in service", arguments: [true, false])
    func rollingBack(isRestarting: Bool) {
        var instance = AppStatus.Upstream(node: SampleReports.oak, name: "pi-oak", state: .draining, sinceSeconds: 1)
        (instance.release, instance.failedRelease) = ("aaaaaaaa", "bbbbbbbb")
        instance.isRestarting = isRestarting ? true : nil
        var app = AppStatus(name: "guestbook", routes: ["/guestbook"], port: 8000, upstreams: [instance])
        app.release = "aaaaaaaa"
        var report = SampleReports.healthy
        report.apps = [app]
        let progress = RolloutProgress(of: "guestbook", "bbbbbbbb", after: "aaaaaaaa", in: report)
        #expect(progress.state == .failed && progress.isRollingBack == isRestarting)
    }

    @Test("a release that fails by itself is not blamed on another program")
    func ownFault() {
        #expect(text(.down, running: nil).hasPrefix("release bbbbbbbb doesn't answer on pi-oak"))
        #expect(text(.up, running: "aaaaaaaa").hasPrefix("release bbbbbbbb doesn't answer on pi-oak"))
    }
}
