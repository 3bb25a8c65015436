internal import FoundationEssentials
internal import NIOCore
internal import NIOSSL

/// A TLS server certificate chain and its private key, as raw file contents.
public struct ServerCertificate: Hashable, Sendable {
    /// The leaf certificate and its intermediates, in any order.
    public var chain: [UInt8]
    /// The leaf certificate's private key.
    public var key: [UInt8]

    /// Creates a certificate from the contents of its files.
    public init(chain: [UInt8], key: [UInt8]) { (self.chain, self.key) = (chain, key) }

    /// Creates a certificate from one text that has both the chain and the key.
    public init(pem: String) { self.init(chain: Array(pem.utf8), key: Array(pem.utf8)) }

    /// The chain, leaf first, and the key as PEM blocks, without anything else that the files contain; nil if they can't
    /// be used. Secret.
    public var pem: String? {
        guard let chain = try? load().chain.map({ try $0.toDERBytes() }),
            let keyDER = CertificateFile(key).keyDER ?? CertificateFile(self.chain).keyDER
        else { return nil }
        return (chain.map { ("CERTIFICATE", $0) } + [("PRIVATE KEY", keyDER)]).map { label, der in
            "-----BEGIN \(label)-----\n\(Data(der).base64EncodedString())\n-----END \(label)-----\n"
        }.joined()
    }

    /// A user-facing reason why the certificate can't be used; nil if it can.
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

    /// The leaf's expiry in seconds since 1970; nil if it can't be read.
    var notValidAfter: Int64? { (try? load())?.chain.first.map { Int64($0.notValidAfter) } }

    /// The leaf certificate as DER; nil if it can't be used.
    public var leaf: [UInt8]? { try? load().chain.first?.toDERBytes() }

    /// The leaf and its intermediates as concatenated DER; nil if they can't be used.
    public var chainDER: [UInt8]? { try? load().chain.flatMap { try $0.toDERBytes() } }

    /// A certificate problem that needs the operator's attention.
    public enum Warning: Hashable, Sendable {
        /// The certificate can't be used, for this reason.
        case unusable(String)
        /// The certificate has expired.
        case expired
        /// The certificate expires in this many days.
        case expires(days: Int64)

        /// How many days before expiry the warning starts.
        private static let warningDays: Int64 = 14

        /// The warning about an expiry time; nil if it is far away, or if `now` is nil. Both are seconds since 1970.
        public init?(notValidAfter: Int64, at now: Int64?) {
            guard let now else { return nil }
            let days = (notValidAfter - now + 86399) / 86400
            guard days <= Self.warningDays else { return nil }
            self = notValidAfter <= now ? .expired : .expires(days: days)
        }
    }

    /// The certificate's problem at `now`, in seconds since 1970; nil if there is none. If `now` is nil, expiry isn't
    /// checked.
    public func warning(at now: Int64?) -> Warning? {
        if let problem { return .unusable(problem) }
        return notValidAfter.flatMap { Warning(notValidAfter: $0, at: now) }
    }

    private struct LoadError: Error { let text: String }

    /// The TLS 1.2 cipher suites that RFC 9325 §4.2 recommends and HTTP/2 allows (RFC 9113 §9.2.2). Every browser since
    /// 2014 supports one. The order is for a processor without AES instructions; with them, the client's order counts.
    private static let ciphers: [NIOTLSCipher] = [
        .TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, .TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        .TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        .TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, .TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
    ]

    /// Builds a TLS context with this certificate as the default. `sniCertificates` override it for their host names.
    func makeSSLContext(overriddenBy sniCertificates: SNICertificates? = nil, offersHTTP2: Bool = true) throws
        -> NIOSSLContext
    {
        let (certificates, key) = try sslSources()
        var configuration = TLSConfiguration.makeServerConfiguration(certificateChain: certificates, privateKey: key)
        configuration.minimumTLSVersion = .tlsv12
        configuration.cipherSuiteValues = Self.ciphers
        configuration.applicationProtocols = offersHTTP2 ? ["h2", "http/1.1"] : ["http/1.1"]
        if let sniCertificates {
            configuration.sslContextCallback = {
                $1.succeed(sniCertificates.configurationOverride(for: $0.serverHostname))
            }
        }
        let context = try NIOSSLContext(configuration: configuration)
        BoringSSLOptions.apply(to: context, prefersOwnCiphers: !BoringSSLOptions.hasAESHardware)
        return context
    }

    /// The parsed chain and key, in the form that NIOSSL's configuration takes.
    func sslSources() throws -> (chain: [NIOSSLCertificateSource], key: NIOSSLPrivateKeySource) {
        let (chain, key) = try load()
        return (chain.map { .certificate($0) }, .privateKey(key))
    }

    /// Parses the key and the chain, leaf first. Either file may contain both.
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
        // A file that was appended to holds both the old and the renewed certificate, so pick the latest.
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
