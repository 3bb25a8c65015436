import ClusterState
import Glibc
import Releases
import Testing
import Wire

@testable import HomeRecords
@testable import Homes
@testable import Publishing

/// Homes that change things at random, with wrong clocks, partitions, late messages, refused settings and new workers.
private struct SyncSimulation {
    private struct Opening: Hashable {
        let path: String
        let release: ReleaseID
    }

    private var random: SeededGenerator
    private var homes: [SyncedHome]
    private var sides: [Int]
    /// For each home, the entries that it has last received from each other one. They may be old.
    private var received: [[Int: [SyncKey: SyncEntry]]]
    /// Makes each value unique.
    private var counter = 0
    /// The paths that were private where each release was published.
    private var requiredPaths: [ReleaseID: Set<String>] = [:]
    /// The paths that a person has opened in a home that had the release.
    private var openings = Set<Opening>()
    /// For each home, the settings' values and the tokens that it has now, and those that it has dropped.
    private var values: [(current: Set<String>, dropped: Set<String>)]
    private var authors: [String: HomeID] = [:]
    /// The tokens that were added and not revoked.
    private var validTokens = Set<String>()

    private static let paths = ["/a", "/b"]
    private static let hosts = [nil, HostName("blog.example.org")]

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let count = 2 + Int(seed % 7)
        homes = (0..<count).map { index in
            var home = SyncedHome(random.next(), isFollower: index > 1 && random.next() % 3 == 0, hasJoined: index > 0)
            (home.delaysActivation, home.isLegacy) = (true, seed % 3 == 0 && index == 1)
            return home
        }
        (self.random, sides) = (random, Array(repeating: 0, count: count))
        (received, values) = (Array(repeating: [:], count: count), Array(repeating: ([], []), count: count))
        for index in homes.indices.dropFirst() { homes[index].take(from: homes[0]) }
    }

    private mutating func pick(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }

    mutating func run(steps: Int) {
        for _ in 0..<steps {
            let (index, other) = (pick(homes.count), pick(homes.count))
            switch pick(20) {
            case 0: sides = sides.indices.map { _ in pick(3) / 2 }
            case 1: homes[index].restart()
            case 2...4: homes[index].activate()
            case 5...8: if !homes[index].isFollower { act(in: index) }
            default:
                guard index != other, sides[index] == sides[other] else { continue }
                if pick(4) > 0 { received[index][other] = homes[other].sentEntries }
                for _ in 0...pick(4) {
                    homes[index].step(received[index][other], refusesSettings: pick(6) == 0)
                    check(index)
                }
            }
            check(index)
        }
    }

    /// Does what a person might do.
    private mutating func act(in index: Int) {
        counter += 1
        let (path, host, before) = (Self.paths[pick(2)], Self.hosts[pick(3) / 2], homes[index].privatePaths)
        let key = "key\(pick(2))"
        homes[index].setClock(counter + pick(20))
        authors["\(counter)"] = homes[index].id
        switch pick(12) {
        case 0...2:
            requiredPaths[SyncedHome.releaseID(counter)] = before
            homes[index].publish(counter, at: host)
        case 3, 4: homes[index].protect(path, user: "user\(pick(2))", hash: "\(counter)")
        case 5: homes[index].open(path)
        case 6: homes[index]["protect", path, "users", "user0"] = nil
        case 7: homes[index]["site", key] = "\(counter)"
        case 8: homes[index]["site", key] = nil
        case 9:
            homes[index].addToken("\(counter)")
            validTokens.insert("\(counter)")
        case 10:
            guard let name = homes[index].tokens.first else { break }
            homes[index].revokeToken(name)
            validTokens.remove(name)
        default: if let host { homes[index].change { $0.removeSite(of: host, at: .zero) ?? [] } }
        }
        let home = homes[index]
        let known =
            home.replica.entries.filter(\.key.isSite).compactMap(\.value.value?.release?.edition.release)
            + home.served.values + [home.site.target, home.site.activating].compactMap { $0?.edition.release }
        for path in before.subtracting(home.privatePaths) {
            openings.formUnion(known.map { Opening(path: path, release: $0) })
        }
    }

    private mutating func check(_ index: Int) {
        let home = homes[index]
        for release in home.served.values {
            for path in requiredPaths[release, default: []].subtracting(home.privatePaths) {
                #expect(openings.contains(Opening(path: path, release: release)), "\(path) is open in home \(index)")
            }
        }
        // An older home that relays a setting may choose another winner at first.
        let settings = homes.contains(where: \.isLegacy) ? [] : Array(home.settings.values)
        let current = Set(settings + home.tokens).subtracting(["{}"])
        #expect(current.isDisjoint(with: values[index].dropped), "a value has come back in home \(index)")
        values[index] = (current, values[index].dropped.union(values[index].current.subtracting(current)))
    }

    /// Links the homes in a chain, with the followers at its end, and checks that they come to rest in one state.
    mutating func settle() {
        let full = homes.indices.filter { !homes[$0].isFollower }
        var links = zip(full, full.dropFirst()).flatMap { [($0, $1), ($1, $0)] }
        links += homes.indices.filter { homes[$0].isFollower }.map { ($0, full[full.count - 1]) }
        var rounds = 0
        while rounds < 20 {
            var count = 0
            for (index, other) in links + links.reversed() {
                homes[index].delaysActivation = false
                homes[index].activate()
                count += homes[index].take(from: homes[other])
                check(index)
            }
            if count == 0 { break }
            rounds += 1
        }
        #expect(rounds < 20, "the homes keep sending each other changes")
        for home in homes {
            #expect(home.served == homes[0].served)
            #expect(home.tokens == validTokens.sorted())
            // A follower may keep a path private that it had to restore, and says so.
            #expect(home.isFollower || home.replica.unsharedPrivatePaths.isEmpty)
            #expect(
                home.settings.filter { !$0.key.isProtectedArea }
                    == homes[0].settings.filter { !$0.key.isProtectedArea })
            #expect(home.privatePaths.subtracting(home.replica.unsharedPrivatePaths) == homes[0].privatePaths)
            for entry in home.replica.entries.values {
                guard let author = entry.value?.text.flatMap({ authors[$0] }) else { continue }
                #expect(entry.stamp.home == author, "a relayed value counts as a new change")
            }
        }
    }
}

/// `BRAMBLE_SYNC_SEEDS=1000 make unit PART=Homes ONLY=SyncSimulationTests` is a thorough run.
struct SyncSimulationTests {
    @Test(
        "homes converge, nothing removed comes back, nothing echoes, and private pages fail closed",
        arguments: 0..<(getenv("BRAMBLE_SYNC_SEEDS").flatMap { UInt64(String(cString: $0)) } ?? 14))
    func converges(seed: UInt64) {
        var simulation = SyncSimulation(seed: seed)
        simulation.run(steps: 400)
        simulation.settle()
    }
}
