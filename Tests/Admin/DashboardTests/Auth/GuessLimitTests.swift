import ClusterState
import Synchronization
import Testing
import Wire

@testable import Dashboard

@Suite("The limits on guesses")
struct GuessLimitTests {
    private static let owner = IPAddress.v4(1000)

    /// Lets addresses guess as fast as they may. Returns the guesses, and the last second at which the owner had to wait.
    private static func guess(addresses: UInt32, for seconds: Int) -> (count: Int, lastLockout: Int?) {
        var (limiter, count, lastLockout) = (GuessLimiter(), 0, Int?.none)
        for second in stride(from: 0, to: seconds, by: 5) {
            let now = Instant.zero.advanced(by: .seconds(second))
            for address in 1...addresses { while limiter.beginGuess(from: .v4(address), at: now) == nil { count += 1 } }
            var copy = limiter
            if copy.beginGuess(from: owner, at: now) != nil { lastLockout = second }
        }
        return (count, lastLockout)
    }

    @Test("one address gets a few dozen guesses a day, and never makes the owner wait")
    func oneAddress() {
        let result = Self.guess(addresses: 1, for: 24 * 3600)
        #expect((24...40).contains(result.count) && result.lastLockout == nil)
    }

    @Test("a whole subnet gets six guesses a minute, and the owner gets in again within the hour")
    func subnet() {
        let result = Self.guess(addresses: 253, for: 2 * 3600)
        #expect(result.count <= GuessLimiter.burst + 2 * 360)
        #expect((1..<3600).contains(result.lastLockout ?? 0))
    }

    @Test("after five wrong passwords even the right one must wait, but not at another address, nor after a reset")
    func waiting() async throws {
        let bench = AccessBench()
        let session = try await bench.signIn()
        for _ in 0..<GuessLimiter.freeFailures {
            #expect(await bench.errorCode { try await bench.signIn("read password") } == nil)
            #expect(await bench.errorCode { try await bench.signIn("wrong") } == "wrong_password")
        }
        let hashCount = bench.backend.with { $0.hashCount }
        #expect(await bench.errorCode { try await bench.signIn() } == "too_many_guesses")
        #expect(bench.backend.with { $0.hashCount } == hashCount)
        #expect(await bench.scope(of: session) == .admin)
        #expect(await bench.errorCode { try await bench.service.signIn("admin password", from: Self.owner) } == nil)
        bench.backend.setPassword(.admin, hash: "hash of another one")
        #expect(await bench.errorCode { try await bench.signIn("another one") } == nil)
    }

    @Test("guesses from endless IPv6 addresses are limited, and don't concern IPv4")
    func families() async {
        let bench = AccessBench()
        var codes: [String?] = []
        for number in 0..<UInt64(2 * GuessLimiter.burst) {
            codes.append(await bench.errorCode { try await bench.service.signIn("wrong", from: .v6(1, number)) })
        }
        #expect(codes.count { $0 == "wrong_password" } == GuessLimiter.burst)
        #expect(await bench.errorCode { try await bench.signIn() } == nil)
    }

    @Test("one password is hashed at a time, and a full queue refuses")
    func queue() async {
        final class Gate: Sendable {
            let isOpen = Atomic(false)
            let running = Atomic(0)
        }
        let (queue, gate) = (HashQueue(), Gate())
        let results = await withTaskGroup(of: Int?.self) { group in
            for _ in 0...HashQueue.maxLength {
                group.addTask {
                    await queue.run {
                        let running = gate.running.add(1, ordering: .sequentiallyConsistent).newValue
                        while !gate.isOpen.load(ordering: .sequentiallyConsistent) {}
                        gate.running.subtract(1, ordering: .sequentiallyConsistent)
                        return running
                    }
                }
            }
            var results: [Int?] = []
            for await result in group {
                results.append(result)
                gate.isOpen.store(true, ordering: .sequentiallyConsistent)
            }
            return results
        }
        #expect(results == [nil] + Array(repeating: 1, count: HashQueue.maxLength))
    }
}
