import Alerting
import ClusterState
import HomeRecords
import Homes
import Testing
import Wire

@testable import SiteCertificates

@Suite("Certificates in linked homes")
struct HomeCertificateTests {
    private static let spec = CertificateSpec(directoryURL: "https://ca/dir", names: ["a.org"])

    private static func relay(_ tokens: [String], thumbprint: String = "k") -> CertificateRequest {
        let order = Issuance.Order(spec: spec, url: "", key: [], tokens: tokens, thumbprint: thumbprint)
        return .relay(RelayedChallenges(order), origin: HomeID(7), forwardTo: [HomeID(9)])
    }

    @Test("requests keep their format, and may have fields of a later version")
    func format() throws {
        let zeros = [UInt8](repeating: 0, count: 7)
        let relay: [[UInt8]] = [[2], zeros, [7, 1], zeros, [9, 1, 0x6B, 1, 1, 0x74]]
        let report: [[UInt8]] = [[1, 5], zeros, [60, 0, 1, 0x21]]
        let certificate = HomeCertificate(isConfigured: true, expires: 60, problem: "!")
        for (parts, request) in [(relay, Self.relay(["t"])), (report, .report(certificate))] {
            #expect(request.encoded == Array(parts.joined()))
            #expect(try CertificateRequest(decoding: request.encoded + [1, 2]) == request)
        }
    }

    @Test("another home can't make this one serve text of its choice", arguments: ["<script>", "a.b", "a b", "ä"])
    func hostileChallenges(text: String) {
        for request in [Self.relay([text]), Self.relay(["t"], thumbprint: text)] {
            #expect(throws: DecodeError.self) { try CertificateRequest(decoding: request.encoded) }
        }
    }

    @Test("a home is warned about if it has a problem, no certificate, or an expired one")
    func warnings() {
        let good = HomeCertificate(isConfigured: true, expires: 100)
        let none = HomeCertificate(isConfigured: false)
        #expect(good.warning(about: "b", own: good, at: 99) == nil && none.warning(about: "b", own: none, at: 0) == nil)
        #expect(good.warning(about: "b", own: good, at: 100)?.contains("has expired") == true)
        #expect(none.warning(about: "b", own: good, at: 0)?.hasPrefix("\"b\" has no certificate") == true)
        let failing = HomeCertificate(isConfigured: true, problem: "no\u{1B}[31m")
        #expect(failing.warning(about: "b", own: good, at: 0) == "\"b\" says: no?[31m")
    }

    @Test("a name is ordered unless it leads to a home that doesn't have the challenge")
    func knownTarget() {
        let forecast = ValidationForecast(unreachedHomes: ["b"], history: IssuanceHistory(spec: Self.spec), at: 0)
        #expect(forecast.obstacle(for: "a.org", answeringHomes: ["c"]) == nil)
        #expect(forecast.obstacle(for: "a.org", answeringHomes: ["c", "b"])?.detail == "a.org leads to \"b\"")
    }

    @Test("a name that nobody answers for is tried, and after a failure only every six hours")
    func unknownTarget() {
        var history = IssuanceHistory(spec: Self.spec)
        func isOrdered(at time: Int64, answering: [String] = []) -> Bool {
            ValidationForecast(unreachedHomes: ["b"], history: history, at: time)
                .obstacle(for: "a.org", answeringHomes: answering) == nil
        }
        #expect(isOrdered(at: 0))
        history.failedNames = [FailedName("a.org", .validationFailed, detail: "")]
        history = history.recordingFailedNames(retryAfter: nil, at: 0).postponing(.homeUnreachable, "", at: 300)
        #expect(!isOrdered(at: 6 * 3600 - 1) && isOrdered(at: 6 * 3600) && isOrdered(at: 300, answering: ["a"]))
    }

    @Test("another home's problem is a condition")
    func condition() throws {
        let identities = try [1, 2].map { try #require(HomeIdentity(privateKey: [UInt8](repeating: $0, count: 32))) }
        let secret = InvitationSecret([UInt8](repeating: 9, count: 16))
        var editor = HomeEditor(StoredHomes(), spareIdentity: identities[0])
        _ = try editor.invite(
            Invitation(secret: secret, name: "parents", role: .full, guestAddresses: [], createdAt: 0, lifetime: 60),
            addresses: [try #require(HomeAddress("www.example.org"))])
        _ = try editor.admit(identities[1].publicKey, addresses: [], with: secret)
        var replica = RecordReplica(node: NodeID(high: 1, low: 0), keyFingerprint: 1)
        replica.write(
            HomeCertificate(isConfigured: true, problem: "No."), to: HomeCertificate.key(for: identities[1].id))
        let found = HomeCertificateMonitor.conditions(
            of: editor.stored.linked?.others ?? [], in: replica.records, own: HomeCertificate(isConfigured: true))
        #expect(found.map(\.code) == [.homeCertificate])
    }
}
