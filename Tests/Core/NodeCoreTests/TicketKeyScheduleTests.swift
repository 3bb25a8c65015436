import Testing
import Wire

@testable import NodeCore

struct TicketKeyScheduleTests {
    @Test func aKeyIsSentWhenItOrTheMembersChangeAndPeriodically() {
        var schedule = TicketKeySchedule()
        let later = Instant.zero.advanced(by: TicketKeySchedule.resendInterval)
        let calls: [(key: UInt8, members: UInt32, at: Instant)] = [
            (1, 1, .zero), (1, 1, .zero), (2, 1, .zero), (2, 2, .zero), (2, 2, .zero), (2, 2, later), (2, 2, later),
        ]
        let due = calls.map { schedule.takeIfDue([$0.key], membershipRevision: $0.members, at: $0.at) }
        #expect(due == [true, false, true, true, false, true, false])
    }
}
