import JobCoordination
import Publishing
import Testing

@testable import Deploying

@Suite("Previews of branches")
struct PreviewQueueTests {
    var world = SourceWorld()

    init() {
        world.settings.previews = ["*"]
        world.deploy()
    }

    private var built: [String] { world.previews.entries.filter { $0.phase == .built }.map(\.head.branch) }

    @Test(
        "a star stands for any text",
        arguments: [
            ("a/b", "*", true), ("a", "a", true), ("ab", "a", false), ("pr/1", "pr/*", true), ("x/pr/1", "pr/*", false),
            ("a-x-b", "a*x*b", true), ("aba", "ab*ba", false), ("a", "a**", true), ("ab", "*a", false),
        ])
    func patterns(branch: String, pattern: String, isMatch: Bool) {
        #expect(PreviewQueue.matches(branch, pattern) == isMatch)
    }

    @Test("of many branches, only as many are built as there are free drafts")
    mutating func capacity() {
        world.publish(origin: "folder public on oak", isDraft: true)
        for index in 0..<600 { world.push("branch-\(index)") }
        let builds = world.settle()
        #expect(builds == 2 && world.target.previews.count == 2)
        #expect(world.previews.bytes.count <= JobState.maxByteCount)
        world.push("branch-300")
        world.settle()
        #expect(built.first == "branch-300")
    }

    @Test("a preview waits while people have all drafts")
    mutating func noCapacity() {
        for _ in 0..<3 { world.publish(origin: "folder public on oak", isDraft: true) }
        world.push("a")
        world.settle()
        #expect(world.previews.entries.map(\.phase) == [.waiting])
        world.releases.removeFirst()
        world.settle()
        #expect(built == ["a"])
    }

    @Test("a new commit replaces its branch's draft, and a deleted branch frees it")
    mutating func lifecycle() {
        world.push("a")
        world.settle()
        let first = world.target.previews
        world.push("a")
        world.settle()
        #expect(world.target.previews.count == 1 && world.target.previews != first)
        #expect(world.previews.unusedDrafts(of: world.target).isEmpty)
        world.branches["a"] = nil
        world.settle()
        #expect(world.previews.unusedDrafts(of: world.target) == world.target.previews)
    }

    @Test("a removed or failed preview isn't built again, and isn't the source's failure")
    mutating func noRetry() {
        world.push("a")
        world.settle()
        world.releases.removeFirst()
        world.push("b")
        let builds = world.settle(outcome: SourceWorld.buildError)
        #expect(builds == 1 && world.state.buildProblem == nil)
    }

    @Test("the published branch goes first, and another home makes its own drafts")
    mutating func order() {
        world.push("a")
        world.push()
        var scheduler = world.makeScheduler()
        let first = world.poll(&scheduler)
        #expect(first?.head.branch == "main")
        world.settle()
        world.settings.home = 2
        let builds = world.settle()
        #expect(builds == 1)
    }
}
