import HomeRecords
import Homes
import JobCoordination
import Testing
import Wire

@Suite("Which home runs the jobs")
struct HomeElectionTests {
    private struct Observer {
        let own: UInt64
        var election = HomeElection()

        mutating func choose(_ available: [UInt64], at seconds: Int) -> UInt64? {
            election.choose(
                among: [1, 2, 3].map { HomeID($0) }, own: HomeID(own), available: Set(available.map { HomeID($0) }),
                at: Instant.zero.advanced(by: .seconds(seconds)))?.value
        }
    }

    @Test("all homes pick the first, and so does one that only follows", arguments: [1, 2, 3, 9] as [UInt64])
    func first(own: UInt64) {
        var home = Observer(own: own)
        let choice = home.choose([1, 2, 3].filter { $0 != own }, at: 0)
        #expect(choice == 1 && !home.election.isWaiting)
    }

    @Test("the next home takes over after the delay, and gives way at once")
    func takeover() {
        var home = Observer(own: 2)
        let choices = [
            home.choose([1, 3], at: 0), home.choose([3], at: 10), home.choose([3], at: 39), home.choose([3], at: 40),
            home.choose([1, 3], at: 41), home.choose([3], at: 42),
        ]
        #expect(choices == [1, 1, 1, 2, 1, 1])
    }

    @Test("a home that starts waits for the others, but doesn't stop when one goes")
    func start() {
        var (home, alone) = (Observer(own: 1), Observer(own: 1))
        let choices = [home.choose([2], at: 0), home.choose([2, 3], at: 1), home.choose([], at: 2)]
        #expect(choices == [nil, 1, 1])
        let choicesAlone = [alone.choose([], at: 0), alone.choose([], at: 29), alone.choose([], at: 30)]
        #expect(choicesAlone == [nil, nil, 1] && !alone.election.isWaiting)
    }

    @Test("a home that only follows never works")
    func follower() {
        var home = Observer(own: 9)
        let choices = [home.choose([], at: 0), home.choose([], at: 30)]
        #expect(choices == [1, nil])
    }

    @Test("the message between homes keeps its form")
    func message() throws {
        let state = try #require(JobState([7], after: nil))
        let message = JobsMessage(linkedHomes: [HomeID(2)], states: ["a": state])
        let bytes: [UInt8] = [1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1, 1, 97, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 7]
        #expect(message.encoded == bytes)
        #expect(try JobsMessage(decoding: bytes + [9]) == message)
    }
}
