internal import NIOCore
internal import NIOSSL

/// A certificate with its key, as files have them: what the server shows to browsers.
public struct ServerCertificate: Hashable, Sendable {
    /// The server's certificate and those that lead from it to one that browsers know, in any order.
    public var chain: [UInt8]
    /// The key of the server's certificate.
    public var key: [UInt8]

    /// The texts as they are in files.
    public init(chain: [UInt8], key: [UInt8]) { (self.chain, self.key) = (chain, key) }

    /// Why browsers can't be answered with it, for people; nil if they can.
    var problem: String? {
        do {
            _ = try makeSSLContext()
            return nil
        } catch let error as LoadError {
            return error.text
        } catch {
            return "the TLS library refuses them (\(error))"
        }
    }

    /// Until when the server's certificate is valid, in seconds since 1970; nil if it can't be read.
    var notValidAfter: Int64? { (try? load())?.chain.first.map { Int64($0.notValidAfter) } }

    /// The server's own certificate as DER; nil if it can't be used.
    public var leaf: [UInt8]? { try? load().chain.first?.toDERBytes() }

    /// What people have to do something about.
    public enum Warning: Hashable, Sendable {
        /// Browsers can't be answered with it, for this reason.
        case unusable(String)
        /// Browsers refuse it by now.
        case expired
        /// Browsers will refuse it after so many days.
        case expires(days: Int64)
    }

    /// People are told so many days before it expires.
    private static let warningDays: Int64 = 14

    /// What is wrong with it now, in seconds since 1970; nil if nothing is. Without the time, nobody can tell whether it has expired.
    public func warning(at now: Int64?) -> Warning? {
        if let problem { return .unusable(problem) }
        guard let notValidAfter, let now else { return nil }
        if notValidAfter <= now { return .expired }
        let days = (notValidAfter - now + 86399) / 86400
        return days > Self.warningDays ? nil : .expires(days: days)
    }

    private struct LoadError: Error { let text: String }

    /// For TLS 1.2, what RFC 9325 §4.2 recommends and HTTP/2 allows (RFC 9113 §9.2.2). Every browser since 2014 knows one of them.
    private static let ciphers: [NIOTLSCipher] = [
        .TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, .TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        .TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        .TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256, .TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
    ]

    /// What the server answers browsers with. `others` has certificates that go before this one where a browser asks for their names.
    func makeSSLContext(overriddenBy sniCertificates: SNICertificates? = nil) throws -> NIOSSLContext {
        let (certificates, key) = try sslSources()
        var configuration = TLSConfiguration.makeServerConfiguration(certificateChain: certificates, privateKey: key)
        configuration.minimumTLSVersion = .tlsv12
        configuration.cipherSuiteValues = Self.ciphers
        configuration.applicationProtocols = ["h2", "http/1.1"]
        if let sniCertificates {
            configuration.sslContextCallback = {
                $1.succeed(sniCertificates.configurationOverride(for: $0.serverHostname))
            }
        }
        return try NIOSSLContext(configuration: configuration)
    }

    func sslSources() throws -> (chain: [NIOSSLCertificateSource], key: NIOSSLPrivateKeySource) {
        let (chain, key) = try load()
        return (chain.map { .certificate($0) }, .privateKey(key))
    }

    /// The key, and the certificates with the key's own first. Either file may have both.
    private func load() throws -> (chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) {
        let (chainFile, keyFile) = (CertificateFile(chain), CertificateFile(key))
        var certificates: [NIOSSLCertificate] = []
        for found in chainFile.certificates.isEmpty ? keyFile.certificates : chainFile.certificates
        where !certificates.contains(found) {
            certificates.append(found)
        }
        guard !certificates.isEmpty else {
            let reason =
                chainFile.problem ?? "it must have a line -----BEGIN CERTIFICATE-----, or be a DER or PKCS #7 file"
            throw LoadError(text: "there is no certificate in the file: \(reason)")
        }
        if chainFile.hasDamagedCertificate, let reason = chainFile.problem {
            throw LoadError(text: "the certificate file is incomplete: \(reason)")
        }
        guard let key = keyFile.key ?? chainFile.key else {
            let reason = keyFile.problem ?? "it must have a line that ends in PRIVATE KEY-----, or be a DER file"
            throw LoadError(text: "there is no key in the file that can be read: \(reason)")
        }
        // A file that was appended to has the old certificate and the renewed one.
        let matching = certificates.filter { Self.isMatchingPair($0, key) }
        guard let leaf = matching.max(by: { $0.notValidAfter < $1.notValidAfter }) else {
            throw LoadError(
                text: chainFile.problem.map { "the key's certificate isn't in the file: \($0)" }
                    ?? "the certificate and the key don't belong together: no certificate in the file was made for this key"
            )
        }
        return ([leaf] + certificates.filter { !matching.contains($0) }, key)
    }

    private static func isMatchingPair(_ certificate: NIOSSLCertificate, _ key: NIOSSLPrivateKey) -> Bool {
        let configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: [.certificate(certificate)], privateKey: .privateKey(key))
        return (try? NIOSSLContext(configuration: configuration)) != nil
    }
}
