import Testing
import Wire

@testable import Deploying

@Suite("Two workers under random pushes, failures and rollbacks")
struct SourceSimulationTests {
    @Test("commits go live in order, rollbacks stay, retries end, and the last commit wins", arguments: 0..<150)
    func simulate(seed: Int) {
        var (world, random) = (SourceWorld(), SeededGenerator(seed: UInt64(seed)))
        var newest = world.deploy()
        var workers: [(scheduler: SourceScheduler, build: SourceBuild?)] = (0..<2).map { _ in
            (world.makeScheduler(), nil)
        }
        var (broken, failures) = (Set<String>(), [String: Int]())
        for _ in 0..<300 {
            // The second worker stands for one that hasn't noticed the takeover yet.
            let index = Int.random(in: 0..<5, using: &random) == 0 ? 1 : 0
            switch Int.random(in: 0..<20, using: &random) {
            case 0, 1:
                world.push()
                if Int.random(in: 0..<4, using: &random) == 0 { broken.insert(world.branches["main"] ?? "") }
            case 2: workers[index] = (world.makeScheduler(), nil)
            case 3: world.outage = Bool.random(using: &random) ? SourceWorld.networkError : nil
            case 4 where world.releases.count > 1:
                world.rollBack(to: Int.random(in: 1..<world.releases.count, using: &random))
                world.releases = Array(world.releases.prefix(20))
            default:
                guard let build = workers[index].build else {
                    workers[index].build = world.poll(&workers[index].scheduler)
                    continue
                }
                workers[index].build = nil
                if let outage = world.outage {
                    world.finish(build, .failed(outage), &workers[index].scheduler)
                } else if broken.contains(build.head.id) {
                    failures[build.head.id, default: 0] += 1
                    world.finish(build, SourceWorld.buildError, &workers[index].scheduler)
                } else if world.succeed(build, &workers[index].scheduler) {
                    // This also says that no rollback was undone without a new commit.
                    #expect(world.live ?? "" > newest)
                    newest = world.live ?? ""
                    world.releases = Array(world.releases.prefix(20))
                }
            }
        }
        #expect(failures.values.allSatisfy { $0 <= SourceScheduler.maxAttempts })
        world.outage = nil
        let last = world.push()
        world.settle(&workers[0].scheduler)
        #expect(world.live == last && world.state.buildProblem == nil && world.state.fetchProblem == nil)
    }
}
