import Testing
import Wire

@testable import Updates

struct ProbeTests {
    private let probe: Probe

    init() throws {
        var update = NodeUpdate(system: nil)
        update.trial = Trial(version: try version("2"), isRollback: false, referee: .neighbours, healthyApps: ["shop"])
        probe = try #require(Probe(NodeID(high: 0, low: 1), update))
    }

    private func sample(
        revision: String = "1", status: Int = 200, type: String = "text/html", body: UInt8 = 1,
        apps: [String: Bool] = [:]
    ) -> Sample {
        Sample(revision: revision, pages: ["/": .init(status: status, contentType: type, digest: [body])], apps: apps)
    }

    private func compare(_ answer: Sample, with own: Sample) -> Finding {
        probe.compare(answer, before: own, after: own)
    }

    @Test("status, type and content must be the same")
    func pages() {
        #expect(compare(sample(), with: sample()) == .same)
        #expect(compare(sample(body: 2), with: sample()) == .different("served / with the wrong content"))
        #expect(
            compare(sample(type: "text/plain"), with: sample()) == .different("served / with the wrong content type"))
        #expect(compare(sample(status: 404), with: sample()) == .different("answered / with status 404 instead of 200"))
    }

    @Test("a node that doesn't answer may still be starting")
    func outage() {
        #expect(
            compare(sample(status: 503), with: sample()) == .unavailable("answered / with status 503 instead of 200"))
        #expect(
            compare(Sample(revision: "1", pages: [:]), with: sample()) == .unavailable("didn't answer a request for /"))
    }

    @Test("a publish in between decides nothing")
    func publish() {
        let new = sample(revision: "2", body: 2)
        #expect(compare(new, with: sample()) == .inconclusive)
        #expect(probe.compare(new, before: sample(), after: new) == .inconclusive)
        #expect(probe.compare(sample(body: 3), before: sample(), after: sample(body: 2)) == .inconclusive)
    }

    @Test("a judge without good answers of its own approves nothing")
    func brokenJudge() {
        #expect(compare(sample(status: 503), with: sample(status: 503)) == .inconclusive)
        #expect(compare(sample(), with: Sample(revision: "1", pages: [:])) == .inconclusive)
    }

    @Test("an app counts only if it worked on the node before, and isn't down on the judge")
    func apps() {
        let (down, failure) = (
            sample(apps: ["shop": false]), Finding.unavailable("failed the check of the app \"shop\"")
        )
        #expect(compare(down, with: sample(apps: ["shop": true])) == failure)
        #expect(compare(down, with: sample()) == failure)
        #expect(compare(down, with: down) == .same)
        #expect(compare(sample(apps: ["wiki": false]), with: sample(apps: ["wiki": true])) == .same)
    }
}
