import ClusterState
import OperatorTools
@testable import SiteCertificates
import Testing
import Wire

@Suite("Who gets certificates for public names, and when")
struct RenewalScheduleTests {
    private static let spec = CertificateSpec(directoryURL: "https://ca.example/dir", names: ["a.example"])
    private static let day: Int64 = 86400

    /// What the nodes share, and what one of them makes of it.
    private struct Cluster {
        var replica = RecordReplica(node: NodeID(high: 1, low: 1), keyFingerprint: 7)
        var schedule = RenewalSchedule()
        var spec = RenewalScheduleTests.spec

        mutating func share(account: String) {
            replica.write(Issuance.Account(directoryURL: spec.directoryURL, key: [1], url: account), to: .acmeAccount)
        }

        mutating func share(order: String) {
            replica.write(
                Issuance.Order(spec: spec, url: order, key: [1], tokens: ["t"], thumbprint: "p"), to: .acmeOrder)
        }

        mutating func share(_ history: IssuanceHistory, certificate: Range<Int64>?) {
            let issued = certificate.map { Issuance.IssuedCertificate(spec: spec, validity: $0, chain: [1], key: [1]) }
            replica.recordAttempt(history, issued: issued, endsOrder: true)
        }

        mutating func step(
            _ second: Int, time: Int64? = 1000, turn: Int? = 0, isSpread: Bool = true
        ) -> RenewalSchedule.Step? {
            schedule.advance(
                replica.records.issuance, for: spec, rank: turn, isReplicated: isSpread, time: time,
                at: Instant.zero.advanced(by: .seconds(second)))
        }
    }

    @Test("an account comes first, then an order, and the certificate when all nodes can answer for it")
    func steps() {
        var cluster = Cluster()
        #expect(cluster.step(0) == nil && cluster.step(3) == .register)
        cluster.share(account: "")
        #expect(cluster.step(4) == .register, "the issuer doesn't know it yet")
        cluster.share(account: "https://ca.example/1")
        #expect(cluster.step(5) == .order)
        cluster.share(order: "https://ca.example/o")
        #expect(cluster.step(6) == nil && cluster.step(9) == .finalize)
        #expect(cluster.step(10, isSpread: false) == nil && cluster.step(66, isSpread: false) == .finalize)
        cluster.share(
            IssuanceHistory(spec: cluster.spec).recordingSuccess(at: 1000), certificate: 900..<1000 + 90 * Self.day)
        #expect(cluster.step(70) == nil && cluster.step(100) == nil)
    }

    @Test("a node that takes over goes on with the order that is there")
    func takeover() {
        var cluster = Cluster()
        cluster.share(account: "https://ca.example/1")
        cluster.share(order: "https://ca.example/o")
        #expect(cluster.step(0, turn: 1) == nil && cluster.step(50, turn: 1) == nil)
        #expect(cluster.step(51) == nil && cluster.step(54) == .finalize)
    }

    @Test(
        "when the first node does nothing for ten minutes, the next one does it, but not for other names than the first"
    )
    func deference() {
        var cluster = Cluster()
        #expect(cluster.step(0, turn: 1) == nil && cluster.step(602, turn: 1) == nil)
        #expect(cluster.step(603, turn: 1) == .register)
        #expect(cluster.step(604, turn: 2) == nil && cluster.step(1806, turn: 2) == nil)
        #expect(cluster.step(1807, turn: 2) == .register)
        cluster.share(order: "https://ca.example/o")
        #expect(cluster.step(1808, turn: 2) == nil && cluster.step(1811, turn: 2) == .finalize, "it has begun")
        #expect(cluster.step(1808, turn: nil) == nil && cluster.step(9000, turn: nil) == nil)
        cluster.share(IssuanceHistory(spec: cluster.spec).recordingSuccess(at: 0), certificate: 0..<90 * Self.day)
        cluster.spec = CertificateSpec(directoryURL: cluster.spec.directoryURL, names: ["b.example"])
        #expect(cluster.step(9001, turn: 1) == nil && cluster.step(20_000, turn: 1) == nil)
        #expect(cluster.step(20_001) == nil && cluster.step(20_004) == .register)
    }

    @Test("nothing happens without names, without the time, or while tries have failed")
    func waiting() {
        var cluster = Cluster()
        #expect(cluster.step(0, time: nil) == nil && cluster.step(100, time: nil) == nil)
        cluster.share(
            IssuanceHistory(spec: cluster.spec).recordingFailure(.validationFailed, "", retryAfter: nil, at: 1000),
            certificate: nil)
        #expect(cluster.step(101, time: 1299) == nil && cluster.step(200, time: 1299) == nil)
        #expect(cluster.step(201, time: 1300) == nil && cluster.step(204, time: 1303) == .register)
        cluster.spec = CertificateSpec(directoryURL: cluster.spec.directoryURL, names: ["b.example"])
        #expect(cluster.step(300, time: 1000) == nil && cluster.step(303, time: 1000) == .register, "these are others")
        cluster.spec = CertificateSpec(directoryURL: cluster.spec.directoryURL, names: [])
        #expect(cluster.step(400) == nil && cluster.step(500) == nil)
    }

    @Test("a certificate is renewed when a third of its time is left, and replaced when other names are wanted")
    func renewal() {
        var cluster = Cluster()
        cluster.share(account: "https://ca.example/1")
        cluster.share(IssuanceHistory(spec: cluster.spec).recordingSuccess(at: 0), certificate: 0..<90 * Self.day)
        #expect(cluster.step(0, time: 60 * Self.day - 1) == nil && cluster.step(9, time: 60 * Self.day - 1) == nil)
        #expect(cluster.step(10, time: 60 * Self.day) == nil && cluster.step(13, time: 60 * Self.day) == .order)
        cluster.spec = CertificateSpec(directoryURL: cluster.spec.directoryURL, names: ["a.example", "b.example"])
        #expect(cluster.step(20, time: 500) == nil && cluster.step(23, time: 500) == .order)
    }

    @Test("people hear at once that there is no certificate, and weeks before the end that it can't be renewed")
    func notices() throws {
        var cluster = Cluster()
        #expect(cluster.replica.records.issuance.warning(for: cluster.spec, at: 10) == nil)
        let clock = try #require(cluster.replica.records.issuance.warning(for: cluster.spec, at: nil))
        #expect(clock.problem.hasSuffix("because this node doesn't know the time"))
        var history = IssuanceHistory(spec: cluster.spec).recordingFailure(
            .validationFailed, "no route", retryAfter: nil, at: 0)
        cluster.share(history, certificate: nil)
        let first = try #require(cluster.replica.records.issuance.warning(for: cluster.spec, at: 10))
        #expect(
            first.text
                == "There is no certificate for a.example yet: ca.example can't reach this cluster by name (no route). "
                + "Port 80 must be reachable from the Internet, and the name must lead to your address there. "
                + "Bramble keeps trying, less and less often. To try now, run `sudo bramble certificate renew`.")
        cluster.share(history, certificate: 0..<90 * Self.day)
        #expect(cluster.replica.records.issuance.warning(for: cluster.spec, at: 60 * Self.day) == nil)
        history = history.recordingFailure(.unreachable, "", retryAfter: nil, at: 60 * Self.day)
        cluster.share(history, certificate: nil)
        let second = try #require(cluster.replica.records.issuance.warning(for: cluster.spec, at: 60 * Self.day + 300))
        #expect(second.problem.hasPrefix("The certificate for a.example expires in 30 days and can't be renewed: this"))
        let last = try #require(cluster.replica.records.issuance.warning(for: cluster.spec, at: 90 * Self.day))
        #expect(last.problem.hasPrefix("The certificate for a.example has expired"))
    }
}
