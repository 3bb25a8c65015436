import Testing
import Wire

@testable import ClusterState

@Suite("Shared certificates")
struct IssuanceTests {
    private static let spec = CertificateSpec(
        directoryURL: "https://ca.example/dir", names: ["www.a.example", "a.example"])

    @Test("every node has the account, the order and the certificate")
    func sharing() {
        var network = ReplicaNetwork(3)
        let account = Issuance.Account(directoryURL: Self.spec.directoryURL, key: [1, 2], url: "https://ca.example/1")
        let order = Issuance.Order(
            spec: Self.spec, url: "https://ca.example/o", key: [3], tokens: ["abc", "def"], thumbprint: "xyz")
        network.change(2) { $0.write(account, to: .acmeAccount) }
        network.change(2) { $0.write(order, to: .acmeOrder) }
        network.run(for: .seconds(5))
        for replica in network.replicas {
            #expect(replica.records.issuance.account == account && replica.records.issuance.order == order)
        }
        #expect(order.keyAuthorization(forToken: "def") == "def.xyz" && order.keyAuthorization(forToken: "de") == nil)
        let issued = Issuance.IssuedCertificate(
            spec: Self.spec, validity: -5..<900, chain: Array(repeating: 7, count: 4000), key: [3])
        let history = IssuanceHistory(spec: Self.spec).recordingFailure(
            .validationFailed, "größe", retryAfter: nil, at: 5)
        network.change(3) { $0.recordAttempt(history, issued: issued, endsOrder: true) }
        network.run(for: .seconds(5))
        for replica in network.replicas {
            let issuance = replica.records.issuance
            #expect(issuance.issued == issued && issuance.history == history && issuance.account == account)
            #expect(issuance.order == nil && !issuance.hasOrphanedParts)
        }
    }

    @Test("after each failure it takes longer until the next try, up to a day, or as long as the issuer wants")
    func failures() {
        var history = IssuanceHistory(spec: Self.spec)
        var pauses: [Int64] = []
        for _ in 0..<8 {
            history = history.recordingFailure(.unreachable, "", retryAfter: nil, at: 1000)
            pauses.append(history.nextOrderTime(at: 1000) - 1000)
        }
        #expect(pauses == [300, 900, 3600, 14400, 43200, 86400, 86400, 86400])
        #expect(history.recordingFailure(.rateLimited, "", retryAfter: 100_000, at: 0).nextOrderTime(at: 0) == 100_000)
        #expect(history.recordingFailure(.rateLimited, "", retryAfter: .max, at: 0).nextOrderTime(at: 0) == 14 * 86400)
        #expect(history.recordingFailure(.rateLimited, "", retryAfter: -5, at: 0).nextOrderTime(at: 0) == 86400)
        #expect(history.nextOrderTime(at: -100_000) == 0, "a clock that was wrong holds nobody up")
        #expect(history.recordingSuccess(at: 2000).failure == nil)
    }

    @Test("there are three certificates a week for the same names, and no more")
    func successes() {
        var history = IssuanceHistory(spec: Self.spec)
        for time in [1000, 2000, 3000] as [Int64] {
            #expect(history.nextOrderTime(at: time) <= time)
            history = history.recordingSuccess(at: time)
        }
        #expect(history.nextOrderTime(at: 3001) == 1000 + 7 * 86400)
        #expect(history.nextOrderTime(at: 1000 + 7 * 86400) <= 1000 + 7 * 86400)
    }
}
