import Publishing
import Releases
import Testing
import Wire

@testable import HomeRecords
@testable import Homes

struct ReleaseRepairsTests {
    @Test("earlier releases that no node has are fetched in turn, with a backoff")
    func schedule() {
        var (home, repairs) = (SyncedHome(1), ReleaseRepairs())
        for number in 1...4 { home.publish(number) }
        home.change { $0.setStoredReleases([SyncedHome.releaseID(3)], at: .zero) }
        func next(after seconds: Int) -> ReleaseID? {
            repairs.next(in: home.site, at: Instant.zero.advanced(by: .seconds(seconds)))?.edition.release
        }
        #expect(next(after: 0) == SyncedHome.releaseID(2))
        for _ in 0..<2 { repairs.didAttempt(SyncedHome.releaseID(2), at: .zero) }
        #expect(next(after: 100) == SyncedHome.releaseID(1))
        repairs.didAttempt(SyncedHome.releaseID(1), at: .zero)
        #expect(next(after: 29) == nil)
        #expect(next(after: 30) == SyncedHome.releaseID(1))
    }
}
