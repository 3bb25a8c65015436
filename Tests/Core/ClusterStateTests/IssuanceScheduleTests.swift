import Testing
import Wire

@testable import ClusterState

@Suite("When certificates are ordered")
struct IssuanceScheduleTests {
    private static let day: Int64 = 86400
    private static let start: Int64 = 1_800_000_000
    private static let spec = CertificateSpec(directoryURL: "https://ca/dir", names: ["a.example", "b.example"])
    private static let failed = FailedName("b.example", .validationFailed, detail: "b.example: no answer")
    private var replica = RecordReplica(node: node(1), keyFingerprint: 7)

    private var issuance: Issuance { Issuance(replica.records) }
    private var schedule: IssuanceSchedule { IssuanceSchedule(issuance, for: Self.spec) }

    private mutating func issue(_ names: [String], on day: Int64) {
        let time = Self.start + day * Self.day
        let issued = Issuance.IssuedCertificate(
            spec: Self.spec, validity: time..<time + 90 * Self.day, chain: [UInt8(day)], key: [1], names: names)
        let history = issuance.history(for: Self.spec).recordingSuccess(at: time, names: names)
        replica.recordAttempt(history, issued: issued, endsOrder: true)
    }

    private mutating func fail(on day: Int64) {
        let history = schedule.history(after: [Self.failed], retryAfter: nil, at: Self.start + day * Self.day)
        replica.recordAttempt(history, issued: nil, endsOrder: true)
    }

    private mutating func advise(_ days: Range<Int64>?, at time: Int64) {
        let window = days.map { Self.start + $0.lowerBound * Self.day..<Self.start + $0.upperBound * Self.day }
        let advice = schedule.updatedRenewalInfo(window: window, retryAfter: 1, at: time)
        replica.updateIssuanceHistory(for: Self.spec) { $0.renewalInfo = advice }
    }

    @Test("a failed name is left out at once, retried with backoff, and costs the others no second certificate")
    mutating func partial() {
        fail(on: 0)
        #expect(schedule.nextOrderTime(at: Self.start) == 0 && issuance.history?.namesToOrder == ["a.example"])
        issue(["a.example"], on: 0)
        #expect(
            schedule.nextOrderTime(at: Self.start) == Self.start + 300
                && issuance.history?.namesToOrder == Self.spec.names)
        fail(on: 1)
        #expect(schedule.nextOrderTime(at: Self.start + Self.day) == Self.start + Self.day + 900)
        fail(on: 61)
        #expect(issuance.history?.namesToOrder == ["a.example"], "the others are due")
    }

    @Test("a name that fails at a renewal keeps the former certificate until it's in a new one")
    mutating func former() {
        issue(Self.spec.names, on: 0)
        fail(on: 61)
        issue(["a.example"], on: 61)
        #expect(issuance.previous?.names == Self.spec.names && issuance.history?.failedNames == [Self.failed])
        issue(Self.spec.names, on: 62)
        #expect(issuance.previous == nil && issuance.history?.failedNames == [] && issuance.history?.failure == nil)
    }

    @Test("the issuer's window decides, within limits, and stays in force while it doesn't answer")
    mutating func window() {
        issue(Self.spec.names, on: 0)
        #expect(schedule.nextOrderTime(at: Self.start) == Self.start + 60 * Self.day)
        advise(30..<31, at: Self.start)
        advise(nil, at: Self.start)
        #expect((schedule.nextOrderTime(at: Self.start) - Self.start) / Self.day == 30)
        #expect(schedule.nextCheck(at: Self.start) == Self.start + 60)
        advise(200..<201, at: Self.start)
        #expect(schedule.nextOrderTime(at: Self.start) == Self.start + 81 * Self.day)
    }

    @Test("an advised renewal is exempt from the weekly limit, but endless advice gets one certificate a day")
    mutating func advisedRenewals() {
        for day: Int64 in 0..<10 {
            issue(Self.spec.names, on: day)
            let now = Self.start + day * Self.day + 60
            advise(-2..<(-1), at: now)
            let expected = day < 4 ? now : Self.start + (day + 1) * Self.day
            #expect(schedule.nextOrderTime(at: now) == expected, "day \(day)")
        }
    }

    @Test("advice for later doesn't lift the weekly limit for other orders")
    mutating func laterAdvice() {
        for day: Int64 in 0..<3 { issue(["a.example"], on: day) }
        let now = Self.start + 2 * Self.day
        advise(60..<61, at: now)
        #expect(schedule.nextOrderTime(at: now) == Self.start + 7 * Self.day)
    }

    @Test("a revoked certificate is due at once, and a failure still backs off")
    mutating func revoked() {
        let now = Self.start + 5 * Self.day
        issue(Self.spec.names, on: 0)
        advise(3..<4, at: now)
        #expect(schedule.nextOrderTime(at: now) <= now)
        replica.updateIssuanceHistory(for: Self.spec) {
            $0 = $0.recordingFailure(.unreachable, "", retryAfter: nil, at: now + 5)
        }
        advise(3..<4, at: now + 60)
        #expect(schedule.nextOrderTime(at: now + 60) == now + 305)
        replica.requestRenewal(for: Self.spec)
        #expect(schedule.nextOrderTime(at: now + 60) == 0)
    }
}
