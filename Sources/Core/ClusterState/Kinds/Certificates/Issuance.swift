/// The cluster's replicated ACME state (RFC 8555): account, pending order, certificates and history.
///
/// Records are decoded on access, because reports are built many times a second and few of them need this state.
public struct Issuance: Hashable, Sendable {
    /// The cluster's account with an ACME server.
    public struct Account: Hashable, Sendable {
        /// The ACME server's directory URL.
        public var directoryURL: String
        /// The private key (P-256).
        public var key: [UInt8]
        /// The account URL; empty until the account is registered.
        public var url: String

        /// Creates an account.
        public init(directoryURL: String, key: [UInt8], url: String) {
            (self.directoryURL, self.key, self.url) = (directoryURL, key, url)
        }
    }

    /// A pending ACME order.
    public struct Order: Hashable, Sendable {
        /// The ACME server and the configured names.
        public var spec: CertificateSpec
        /// The order URL, where the ACME server reports the order's status.
        public var url: String
        /// The private key that the certificate is for (P-256).
        public var key: [UInt8]
        /// The challenge tokens with which the ACME server validates the names.
        public var tokens: [String]
        /// The account key's thumbprint, which follows the token and a dot in each key authorization.
        public var thumbprint: String
        /// The domain names in this order: all of `spec`, or on a retry only those that did not fail in the last
        /// attempt.
        public var names: [String]

        /// Creates an order. `names` defaults to all names of `spec`.
        public init(
            spec: CertificateSpec, url: String, key: [UInt8], tokens: [String], thumbprint: String,
            names: [String]? = nil
        ) {
            self.names = names ?? spec.names
            (self.spec, self.url, self.key) = (spec, url, key)
            (self.tokens, self.thumbprint) = (tokens, thumbprint)
        }

        /// The names to ask for. Let's Encrypt refuses a name that a wildcard of the same order covers.
        public static func identifiers(for names: [String]) -> [String] {
            names.filter { $0.hasPrefix("*.") || !names.contains("*" + $0.drop { $0 != "." }) }
        }

        /// Returns the response to a challenge, or nil if the token is not part of this order.
        public func keyAuthorization(forToken token: some StringProtocol) -> String? {
            tokens.contains { $0 == token } ? "\(token).\(thumbprint)" : nil
        }
    }

    /// An issued certificate with its private key.
    public struct IssuedCertificate: Hashable, Sendable {
        /// The ACME server that issued the certificate, and the names that were configured then.
        public var spec: CertificateSpec
        /// The validity period, in seconds since 1970.
        public var validity: Range<Int64>
        /// The certificate and its intermediates, as PEM.
        public var chain: [UInt8]
        /// Its private key (P-256).
        public var key: [UInt8]
        /// The names that the certificate covers: those of `spec` that passed validation.
        public var names: [String]

        /// Creates a certificate. `names` defaults to all names of `spec`.
        public init(spec: CertificateSpec, validity: Range<Int64>, chain: [UInt8], key: [UInt8], names: [String]? = nil)
        {
            (self.spec, self.validity, self.chain, self.key) = (spec, validity, chain, key)
            self.names = names ?? spec.names
        }

        /// A checksum of the chain, which identifies the certificate.
        public var checksum: UInt64 { Checksum64.of(chain) }

        /// Whether it's valid for all these names.
        public func covers(_ requiredNames: [String]) -> Bool { requiredNames.allSatisfy(names.contains) }
    }

    private let records: SharedRecords

    /// Creates a view of the ACME state in these records.
    public init(_ records: SharedRecords) { self.records = records }

    /// The account; nil if there is none yet.
    public var account: Account? { records[.acmeAccount] }
    /// The order in progress, if any.
    public var order: Order? { records[.acmeOrder] }
    /// The most recently issued certificate.
    public var issued: IssuedCertificate? { records[.acmeCertificate] }
    /// An earlier certificate, kept so that names that failed at renewal work until it expires.
    public var previous: IssuedCertificate? { records[.acmePreviousCertificate] }
    /// The outcome of recent attempts.
    public var history: IssuanceHistory? { records[.acmeHistory] }

    /// Returns the history for `spec`, or an empty one if the recent attempts were for another spec.
    public func history(for spec: CertificateSpec) -> IssuanceHistory {
        history.flatMap { $0.spec == spec ? $0 : nil } ?? IssuanceHistory(spec: spec)
    }

    /// Whether the order or a certificate has leftover records that its current value doesn't use.
    ///
    /// These values are split across several records. Concurrent writes by two nodes can leave parts of the losing
    /// value.
    public var hasOrphanedParts: Bool {
        [RecordKey.acmeOrder.name, RecordKey.acmeCertificate.name, RecordKey.acmePreviousCertificate.name]
            .contains(where: records.hasOrphanedParts)
    }
}

/// The certificate that the settings ask for: an ACME server and a set of domain names.
public struct CertificateSpec: Hashable, Sendable {
    /// The ACME server's directory URL.
    public let directoryURL: String
    /// The names, sorted.
    public let names: [String]

    /// Creates a spec, sorting the names and removing duplicates.
    public init(directoryURL: String, names: [String]) {
        self.directoryURL = directoryURL
        self.names = Set(names).sorted()
    }
}

extension SharedRecords {
    /// The replicated ACME state.
    public var issuance: Issuance { Issuance(self) }
}
