import SwiftASN1
import Testing
import Wire
import X509

@testable import Certificates

@Suite("The cluster's own authority")
struct CertificateAuthorityTests {
    private static let start: Int64 = 1_796_000_000

    /// Whether a browser that trusts the authority believes a server.
    private func accepts(_ authority: CertificateAuthority, _ chain: [UInt8], _ name: String) async throws -> Bool {
        let server = try Certificate(pemEncoded: String(decoding: chain, as: UTF8.self))
        let root = try Certificate(derEncoded: authority.certificateDER)
        var verifier = Verifier(rootCertificates: CertificateStore([root])) {
            RFC5280Policy()
            ServerIdentityPolicy(
                serverHostname: name.contains(":") || name.last?.isNumber == true ? nil : name,
                serverIP: name.contains(":") || name.last?.isNumber == true ? name : nil)
        }
        if case .validCertificate = await verifier.validate(leaf: server, intermediates: CertificateStore([])) {
            return true
        }
        return false
    }

    @Test("it vouches for local names and private addresses, also after it was kept")
    func vouching() async throws {
        let authority = try #require(CertificateAuthority(secret: try CertificateAuthority(from: Self.start).secret))
        let addresses = ["192.168.1.7", "10.1.2.3", "fd00::7"].compactMap { IPAddress($0) }
        let issued = try authority.issue(for: ["bramble.local"], addresses, during: Self.start..<Int64.max / 2)
        for name in ["bramble.local", "192.168.1.7", "10.1.2.3", "fd00::7"] {
            #expect(try await accepts(authority, issued.chain, name), "\(name)")
        }
        #expect(try await !accepts(authority, issued.chain, "other.local"))
        #expect(try await !accepts(try CertificateAuthority(from: Self.start), issued.chain, "bramble.local"))
    }

    @Test(
        "whoever steals it can't pretend to be another website",
        arguments: ["example.org", "local.example.org", "8.8.8.8"])
    func constraints(name: String) async throws {
        let authority = try CertificateAuthority(from: Self.start)
        let isAddress = name.last?.isNumber == true
        let issued = try authority.issue(
            for: isAddress ? [] : [name], [IPAddress(name)].compactMap { $0 }, during: Self.start..<Int64.max / 2)
        #expect(try await !accepts(authority, issued.chain, name))
    }

    @Test("what is no authority is not read as one")
    func garbled() throws {
        let secret = try CertificateAuthority(from: Self.start).secret
        #expect(CertificateAuthority(secret: []) == nil)
        #expect(CertificateAuthority(secret: Array(secret.dropLast())) == nil)
        #expect(CertificateAuthority(secret: [2] + secret.dropFirst()) == nil)
        var other = secret
        other.replaceSubrange(1...32, with: try CertificateAuthority(from: Self.start).secret[1...32])
        #expect(CertificateAuthority(secret: other) == nil)
    }

    @Test("it fits into one of the records that nodes share") func size() throws {
        #expect(try CertificateAuthority(from: Self.start).secret.count <= 900)
    }
}
