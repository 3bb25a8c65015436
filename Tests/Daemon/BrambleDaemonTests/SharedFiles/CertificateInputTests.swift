import Certificates
import ControlAPI
import FeatureKit
import LinuxPlatform
import Testing
import WebServer

@testable import BrambleDaemon
@testable import ClusterState
@testable import Settings
@testable import TestSupport

@Suite("The owner's certificate travels")
struct CertificateInputTests {
    private static let now: Int64 = 1_800_000_000
    private let folder: TemporaryFolder
    private let none = CertificateInput(Configuration.HTTPS())

    init() throws { folder = try TemporaryFolder() }

    private static func make(_ name: String = "a.local", until end: Int64 = now + 9_000_000) throws -> OwnCertificate {
        let issued = try CertificateAuthority(from: 1_700_000_000).issue(for: [name], [], during: 1_700_000_000..<end)
        return try OwnCertificate(ServerCertificate(chain: issued.chain, key: issued.key))
    }

    private static func stamp(_ source: ChangeStamp.Source) -> ChangeStamp {
        ChangeStamp(number: 1, nonce: 1, source: source, author: "pi", time: 0)
    }

    /// The input of a node whose file has this certificate; with nil, the file is missing.
    private func input(_ certificate: OwnCertificate?) throws -> CertificateInput {
        let path = folder.file(certificate?.digest ?? "missing")
        if let certificate { try TestFiles.write("Other text\n" + certificate.pem, to: path) }
        return CertificateInput(Configuration.HTTPS(certificateFile: path, keyFile: path))
    }

    @Test("only a change is sent, as one value with nothing but the pair")
    func changes() throws {
        let (old, new) = (try Self.make(), try Self.make())
        #expect(try input(old).changes(since: old.digest, cluster: new, at: Self.now).edits.isEmpty)
        let (edits, baseline) = try input(new).changes(since: old.digest, cluster: old, at: Self.now)
        #expect(edits.map(\.key) == [.certificate] && baseline == new.digest)
        #expect(SharedFile.text(of: edits.first?.value) == new.pem && OwnCertificate(value: edits.first?.value) == new)
        let missing = try input(nil).changes(since: old.digest, cluster: old, at: Self.now)
        #expect(missing.edits.isEmpty && missing.baseline == old.digest)
    }

    @Test("an expired certificate isn't sent, not even later without a clock")
    func expired() throws {
        let files = try input(try Self.make(until: Self.now - 1))
        let (edits, baseline) = files.changes(since: nil, cluster: nil, at: Self.now)
        #expect(edits.isEmpty && files.changes(since: baseline, cluster: nil, at: nil).edits.isEmpty)
        let served = files.select(baseline: baseline, cluster: nil, stamp: nil, at: Self.now)
        #expect(served?.primary == nil && served?.fileProblem?.contains("has expired") == true)
    }

    @Test("removed lines take the cluster's certificate away only if it is the one from those files")
    func removal() throws {
        let (own, other) = (try Self.make(), try Self.make())
        #expect(none.changes(since: own.digest, cluster: own, at: nil).edits == [SettingEdit(.certificate, to: nil)])
        #expect(none.changes(since: own.digest, cluster: other, at: nil).edits.isEmpty)
        #expect(none.changes(since: nil, cluster: nil, at: nil).edits.isEmpty)
    }

    @Test("a node serves the cluster's certificate, and its own only for names that the cluster's lacks")
    func selection() throws {
        let (own, renewed, other) = (try Self.make(), try Self.make(), try Self.make("b.local"))
        let files = try input(own)
        func served(_ cluster: OwnCertificate?, _ source: ChangeStamp.Source) -> OwnCertificates? {
            files.select(baseline: own.digest, cluster: cluster, stamp: Self.stamp(source), at: Self.now)
        }
        #expect(served(renewed, .file) == OwnCertificates(primary: renewed))
        #expect(served(other, .file) == OwnCertificates(primary: own, named: other))
        #expect(served(other, .command) == OwnCertificates(primary: other))
        #expect(served(try Self.make(until: Self.now - 1), .file) == OwnCertificates(primary: own))
        #expect(served(nil, .command) == nil)
        for blank in [none, try input(nil)] {
            let served = blank.select(baseline: nil, cluster: own, stamp: Self.stamp(.file), at: Self.now)
            #expect(served == OwnCertificates(primary: own))
        }
    }

    @Test("the command refuses an expired certificate and a foreign key, and its report has no secret")
    func command() throws {
        let file = Configuration.parse("", file: "bramble.toml", hostName: "pi")
        let (commands, good) = (SettingsCommands(file: file, store: SettingsStore()), try Self.make())
        let plan = try commands.planCertificate(good.pem, at: Self.now)
        #expect(plan.proposal.edits == [SettingEdit(.certificate, to: good.value)])
        #expect(!"\(plan.report)".contains("BEGIN"))
        let foreign = try Self.make().pem.split(separator: "\n").suffix(3).joined(separator: "\n")
        for pem in [try Self.make(until: Self.now - 1).pem, foreign + "\n" + good.pem, ""] {
            #expect(throws: SettingsRefusal.self) { try commands.planCertificate(pem, at: Self.now) }
        }
    }
}
