import ClusterState
import Publishing
import Testing
import Wire

@testable import HomeRecords
@testable import Homes

struct SyncOrderTests {
    private static let blog = HostName("blog.example.org")

    /// Changes a setting and both sites, at this time.
    private func work(_ time: Int, in home: inout SyncedHome) {
        home.setClock(time)
        home["site", "name"] = "\(time)"
        for host in [nil, Self.blog] { home.publish(time, at: host) }
    }

    private func has(_ time: Int, _ home: SyncedHome) -> Bool {
        home["site", "name"] == "\(time)"
            && Array(home.served.values) == Array(repeating: SyncedHome.releaseID(time), count: 2)
    }

    @Test("work on an outdated card wins over what the other home has from the same home, also for older versions")
    func outdatedCard() {
        var (home, other, legacy) = (SyncedHome(1), SyncedHome(2), SyncedHome(3))
        legacy.isLegacy = true
        work(1, in: &home)
        var outdated = home
        for time in 2...5 { work(time, in: &home) }
        SyncedHome.exchange(&home, &other)
        legacy.take(from: other)
        work(9, in: &outdated)
        SyncedHome.exchange(&outdated, &other)
        SyncedHome.exchange(&other, &legacy)
        #expect(has(9, outdated) && has(9, other) && has(9, legacy))
    }

    @Test("a change keeps its place in another home, and both homes offer the release that has lost")
    func keepsPlace() {
        var (first, second) = (SyncedHome(1), SyncedHome(2))
        for time in 1...3 { work(time, in: &second) }
        work(4, in: &first)
        second.setClock(99)
        SyncedHome.exchange(&first, &second)
        #expect(has(4, first) && has(4, second))
        #expect(first.site.siteVersions.map(\.stamp?.time) == second.site.siteVersions.map(\.stamp?.time))
        #expect(LostSettings.undecided(in: second.store.shared).flatMap(\.differences).map(\.before) == ["3"])
        #expect([first, second].allSatisfy { $0.site.report.lostReleases.count == 2 })
        work(0, in: &first)
        SyncedHome.exchange(&first, &second)
        #expect(has(0, second) && [first, second].allSatisfy { $0.site.report.lostReleases.isEmpty })
    }

    @Test(
        "merging homes is commutative, associative and idempotent",
        arguments: [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]])
    func laws(order: [Int]) {
        var homes = (1...3).map { SyncedHome($0) }
        for (time, index) in [2, 2, 2, 1, 1, 0].enumerated() { work(time, in: &homes[index]) }
        var (left, right, inner) = (homes[order[0]], homes[order[0]], homes[order[1]])
        for index in order.dropFirst() { left.take(from: homes[index]) }
        inner.take(from: homes[order[2]])
        right.take(from: inner)
        #expect(has(5, left) && has(5, right))
        #expect(homes.map { left.take(from: $0) } == [0, 0, 0])
    }

    @Test("a rollback and a removal that have lost are reported until the next change in the other home")
    func lostRollbackAndRemoval() throws {
        var (first, second) = (SyncedHome(1), SyncedHome(2))
        let blog = try #require(Self.blog)
        for time in 1...2 { work(time, in: &first) }
        SyncedHome.exchange(&first, &second)
        second.publish(1)
        second.change { $0.removeSite(of: blog, at: .zero) ?? [] }
        for time in 3...4 {
            work(time, in: &first)
            SyncedHome.exchange(&first, &second)
            #expect(has(time, second) && second.site.report.lostReleases.isEmpty == (time == 4))
            #expect(second.site.report.hosts.map(\.hasSurvivedRemoval) == [time == 3])
        }
    }

    @Test("a revoked token that another home adds again is revoked there too")
    func revokedToken() {
        var (home, other) = (SyncedHome(1), SyncedHome(2))
        home.addToken("laptop")
        home.revokeToken("laptop")
        other.addToken("laptop")
        home.take(from: other)
        #expect(home.tokens.isEmpty)
        SyncedHome.exchange(&home, &other)
        #expect(home.tokens.isEmpty && other.tokens.isEmpty)
    }
}
