@testable import SiteCertificates
import Testing
import Wire

struct ClusterCAScheduleTests {
    private struct Look {
        let second: Int
        var authority: [UInt8]?
        var isInCharge = true
    }

    /// What a node does at each of these looks, one after the other.
    private func steps(_ looks: Look...) -> [ClusterCASchedule.Step?] {
        var schedule = ClusterCASchedule()
        return looks.map { look in
            schedule.advance(
                look.authority, isResponsible: look.isInCharge, at: Instant.zero.advanced(by: .seconds(look.second)))
        }
    }

    @Test("a node in charge makes an authority when the cluster has had none for five seconds")
    func founds() {
        #expect(steps(Look(second: 0), Look(second: 4), Look(second: 5)) == [nil, nil, .create])
    }

    @Test("the five seconds begin anew when another node was in charge in between")
    func waitsAnew() {
        let found = steps(
            Look(second: 0), Look(second: 3, isInCharge: false), Look(second: 4), Look(second: 8), Look(second: 9))
        #expect(found == [nil, nil, nil, nil, .create])
    }

    @Test("only the node in charge notes the age of an authority, which begins anew with another one")
    func confirms() {
        let found = steps(
            Look(second: 0, authority: [1]), Look(second: 599, authority: [1]),
            Look(second: 600, authority: [1], isInCharge: false), Look(second: 600, authority: [1]),
            Look(second: 8 * 86400, authority: [1]), Look(second: 8 * 86400 + 1, authority: [2]))
        #expect(found == [nil, nil, nil, .recordAge(age: 1), .recordAge(age: 3), nil])
    }
}
