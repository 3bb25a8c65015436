import ClusterState
import Outside
import Synchronization
import Testing

@testable import SiteCertificates

/// The zone a.org at a provider.
private final class Zone: ChallengeZone {
    let hasSingleValue: Bool
    private let failure: DNSProviderError?
    let published = Mutex<[[String: [String]]]>([])

    init(hasSingleValue: Bool = false, failure: DNSProviderError? = nil) {
        (self.hasSingleValue, self.failure) = (hasSingleValue, failure)
    }

    func recordName(for name: String) throws(DNSProviderError) -> String {
        guard name.hasSuffix("a.org") else { throw .refused("no such zone") }
        return PendingAuthorization.txtName(for: name)
    }

    func publish(_ values: [String: [String]]) throws(DNSProviderError) {
        if let failure { throw failure }
        published.withLock { $0.append(values) }
    }
}

@Suite("Which challenge a name gets")
struct OrderSolverTests {
    private let wildcard = PendingAuthorization(name: "*.a.org", httpToken: nil, txtValue: "w")
    private let plain = PendingAuthorization(name: "a.org", httpToken: "t", txtValue: "p")
    private let outside = PendingAuthorization(name: "b.org", httpToken: "u", txtValue: "o")

    private func solver(_ zone: Zone, canRegister: Bool = true) async -> OrderSolver {
        let plan = await ChallengePlan(["*.a.org", "a.org", "b.org"], zone: zone)
        return OrderSolver(plan, zone: zone, register: { _ in canRegister }, willFallBack: { _ in })
    }

    @Test("names in the provider's zone share one record, and others use HTTP-01")
    func mixed() async throws {
        let zone = Zone()
        let types = try await solver(zone).prepare([wildcard, plain, outside], validating: [])
        #expect(types == [wildcard: .dns01, plain: .dns01, outside: .http01])
        #expect(zone.published.withLock { $0 } == [["_acme-challenge.a.org": ["w", "p"]]])
    }

    @Test("a single TXT value isn't replaced while the issuer checks it")
    func singleValue() async throws {
        let solver = await solver(Zone(hasSingleValue: true))
        #expect(try await solver.prepare([wildcard, plain], validating: []) == [wildcard: .dns01])
        #expect(try await solver.prepare([plain], validating: [wildcard]).isEmpty)
        #expect(try await solver.prepare([plain], validating: [outside]) == [plain: .dns01])
    }

    @Test("if the provider fails, a wildcard fails, and another name tries HTTP-01 and keeps the reason")
    func fallback() async throws {
        let solver = await solver(Zone(failure: .badCredentials("wrong key")))
        let failure = await #expect(throws: ACMEError.self) {
            try await solver.prepare([wildcard, plain], validating: [])
        }
        #expect(failure?.failedNames == [FailedName("*.a.org", .dnsFailed, detail: "*.a.org: wrong key")])
        #expect(try await solver.prepare([plain], validating: []) == [plain: .http01])
        let explained = solver.explain(ACMEError(failedNames: [FailedName("a.org", .validationFailed, detail: "")]))
        #expect(explained.failedNames.map(\.detail) == ["a.org: wrong key, and port 80 failed, too"])
    }

    @Test("no value is written that couldn't be listed for removal")
    func unlisted() async throws {
        let zone = Zone()
        #expect(try await solver(zone, canRegister: false).prepare([plain], validating: []) == [plain: .http01])
        #expect(zone.published.withLock { $0.isEmpty })
    }

    @Test("without a provider, only wildcards are impossible")
    func noProvider() async {
        let plan = await ChallengePlan(["*.a.org", "a.org"], zone: nil)
        #expect(plan.httpNames == ["a.org"] && plan.impossibleNames.map(\.name) == ["*.a.org"] && plan.problems.isEmpty)
    }
}
