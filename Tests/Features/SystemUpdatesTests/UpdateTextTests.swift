import ControlAPI
import OperatorTools
import Testing

@testable import SystemUpdates

@Suite("The text and the progress of an update")
struct UpdateTextTests {
    private func status(_ state: UpdateStatus.State, _ phases: UpdateStatus.Phase..., version: String = "2.0")
        -> UpdateStatus
    {
        let nodes = zip(["oak", "elm", "ash"], phases).map { name, phase in
            UpdateStatus.Node(
                id: name, name: name, phase: phase, version: phase == .done ? "2.0" : "1.0",
                other: phase == .done ? "1.0" : nil, percent: phase == .installing ? 40 : nil)
        }
        return UpdateStatus(state, version: version, nodes: nodes)
    }

    @Test("a running update has a row for each node, and one in the status")
    func running() {
        let running = status(.running, .done, .installing, .waiting)
        #expect(
            UpdateText.report(running, terminal: TerminalInfo()) == """
                The update to 2.0 is running. Don't unplug the Pis.

                node  system  other slot  state
                oak   2.0     1.0         done
                elm   1.0     -           installing, 40 %
                ash   1.0     -           waiting for its turn

                """)
        #expect(
            UpdateText.summary(running)
                == "2.0 on oak; 1.0 on elm and ash; the update to 2.0 is running, don't unplug the Pis")
    }

    @Test("a failure gives its reason once above the table, and a node's text stays text")
    func failed() {
        var failed = status(.failed, .failed, .idle)
        (failed.message, failed.nodes[0].detail) = ("oak served /\u{1B}[2J.", "oak served /\u{1B}[2J.")
        (failed.blocked, failed.available) = ([.init(version: "2.0", reason: "It has failed.")], "2.1")
        #expect(
            UpdateText.report(failed, terminal: TerminalInfo()) == """
                The update to 2.0 has failed. oak served /\\u{1b}[2J.

                node  system  other slot  state
                oak   1.0     -           failed
                elm   1.0     -           idle

                Version 2.0 is blocked. It has failed.
                Version 2.1 is available. To install it, run `sudo bramble update`.

                """)
        #expect(UpdateText.summary(failed) == "1.0; the update to 2.0 has failed; 2.1 is available")
    }

    @Test("a refused download isn't reported as a failure of the installed system")
    func refusedDownload() {
        var refused = status(.failed, .done)
        (refused.version, refused.message) = (nil, "The bundle was refused.")
        var progress = UpdateProgress()
        _ = progress.observe(status(.downloading, .done))
        #expect(progress.observe(refused).isEmpty)
        #expect(progress.outcome == .failed("The update didn't start. The bundle was refused."))
        #expect(UpdateText.summary(refused) == "2.0; the last update didn't start")
        #expect(UpdateText.report(refused, terminal: TerminalInfo()).contains("update cancel` clears"))
    }

    @Test("the question before a rollback names its target and the block")
    func confirmation() {
        var asking = status(.asking, .waiting, version: "1.0")
        (asking.isRollback, asking.message) = (true, "The site would be down.")
        #expect(
            UpdateText.confirmation(asking)
                == "The rollback to 1.0 waits for you. The current version will be blocked. The site would be down.")
    }

    @Test("each step is logged once, also across a restart of the daemon")
    func steps() {
        var progress = UpdateProgress()
        #expect(progress.observe(status(.downloading, .done, .done)).isEmpty, "those are of the previous update")
        #expect(progress.observe(status(.running, .installing, .waiting)) == ["oak: installing"])
        #expect(progress.observe(status(.running, .installing, .waiting)).isEmpty)
        #expect(progress.activity == "oak: installing, 40 %")
        #expect(progress.observeSilence().count == 1)
        #expect(progress.observeSilence().isEmpty)
        #expect(progress.observe(status(.asking, .done, .waiting)) == ["oak: done"])
        #expect(progress.outcome == .asking)
        #expect(progress.observe(status(.running, .done, .trial)) == ["elm: serving on trial"])
        #expect(progress.outcome == nil)
        #expect(progress.observe(status(.done, .done, .done)) == ["elm: done"])
        #expect(progress.outcome == .done)
    }

    @Test("the success of another update isn't this one's", arguments: [UpdateStatus.State.downloading, .running])
    func interrupted(state: UpdateStatus.State) {
        var progress = UpdateProgress()
        _ = progress.observe(status(state, .idle))
        _ = progress.observe(status(.done, .done, version: "1.0"))
        #expect("\(String(describing: progress.outcome))".contains("interrupted"))
    }
}
