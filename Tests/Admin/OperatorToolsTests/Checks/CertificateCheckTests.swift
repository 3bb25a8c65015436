import Certificates
import ClusterState
import ControlAPI
import LinuxPlatform
import Publishing
import Testing
import Wire

@testable import OperatorTools
@testable import Settings
@testable import TestSupport

struct CertificateCheckTests {
    private static let start: Int64 = 1_800_000_000
    private static let day: Int64 = 86400
    private let files: TemporaryFolder
    private let https: Configuration.HTTPS

    init() throws {
        files = try TemporaryFolder()
        let issued = try CertificateAuthority(from: Self.start)
            .issue(for: ["home.example"], [], during: Self.start..<Self.start + 90 * Self.day)
        try TestFiles.write(issued.chain, to: files.file("chain.pem"))
        try TestFiles.write(issued.key, to: files.file("key.pem"))
        https = Configuration.HTTPS(certificateFile: files.file("chain.pem"), keyFile: files.file("key.pem"))
    }

    private func severity(after days: Int64) -> Finding.Severity? {
        CertificateCheck.findings(https, now: Self.start + days * Self.day).first?.severity
    }

    @Test("a certificate is good until two weeks before its end, and a problem from there on")
    func expiry() {
        #expect([1, 75, 76, 89, 90, 400].map(severity) == [.good, .good, .warning, .warning, .problem, .problem])
        #expect(CertificateCheck.findings(https, now: nil).first?.severity == .good)
        let finding = CertificateCheck.findings(https, now: Self.start + 89 * Self.day).first
        #expect(finding?.message == "\(https.certificateFile) expires in 1 day")
    }

    @Test("a missing file, and a key that belongs to another certificate, are problems that say what to do")
    func unusable() throws {
        let other = try CertificateAuthority(from: Self.start)
            .issue(for: ["home.example"], [], during: Self.start..<Self.start + Self.day)
        try TestFiles.write(other.key, to: files.file("key.pem"))
        let foreign = CertificateCheck.findings(https, now: Self.start).first
        #expect(foreign?.severity == .problem && foreign?.message.contains("don't belong together") == true)
        var missing = https
        missing.keyFile = files.file("none.pem")
        let finding = CertificateCheck.findings(missing, now: Self.start).first
        #expect(finding?.severity == .problem && finding?.message.contains("none.pem") == true)
        #expect(finding?.advice?.contains("[https]") == true)
    }

    @Test("there is nothing to say where the cluster makes its own, or HTTPS is off")
    func notNamed() {
        #expect(CertificateCheck.findings(Configuration.HTTPS(), now: Self.start).isEmpty)
        var off = https
        off.isEnabled = false
        #expect(CertificateCheck.findings(off, now: Self.start).isEmpty)
    }

    @Test("for public names, it says what the nodes know of their certificate")
    func publicNames() {
        let https = Configuration.HTTPS(names: ["b.example", "a.example"], acmeDirectoryURL: "https://ca.example/dir")
        let spec = CertificateSpec(directoryURL: https.acmeDirectoryURL, names: https.names)
        var site = SiteReplication(
            Session(node: NodeID(high: 1, low: 1), bootCounter: 1, salt: 1), keyFingerprints: [7], persisted: nil,
            active: nil)
        let none = CertificateCheck.findings(https, storedState: site.encodedState, now: Self.start).first
        #expect(none?.severity == .good && none?.message.hasPrefix("none yet for a.example and b.example") == true)
        let failed = IssuanceHistory(spec: spec).recordingFailure(
            .validationFailed, "", retryAfter: nil, at: Self.start)
        _ = site.updateRecords(at: .zero) { $0.recordAttempt(failed, issued: nil, endsOrder: true) }
        let finding = CertificateCheck.findings(https, storedState: site.encodedState, now: Self.start).first
        #expect(finding?.severity == .warning && finding?.advice?.contains("Port 80") == true)
        let issued = Issuance.IssuedCertificate(
            spec: spec, validity: Self.start..<Self.start + 90 * Self.day, chain: [], key: [])
        _ = site.updateRecords(at: .zero) {
            $0.recordAttempt(failed.recordingSuccess(at: Self.start), issued: issued, endsOrder: true)
        }
        let good = CertificateCheck.findings(https, storedState: site.encodedState, now: Self.start).first
        #expect(good?.severity == .good && good?.message.hasPrefix("a.example and b.example, until 2027-04") == true)
    }
}
