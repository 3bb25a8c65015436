internal import Wire

/// What the nodes share of the certificates that an issuer on the Internet gives them (ACME, RFC 8555).
///
/// It reads the records when it is asked: reports are made many times a second, and hardly any has a use for this.
public struct Issuance: Hashable, Sendable {
    /// Who the cluster is for an issuer.
    public struct Account: Hashable, Sendable {
        /// The issuer's directory.
        public var directoryURL: String
        /// The private key (P-256).
        public var key: [UInt8]
        /// The account's own address; empty as long as the issuer doesn't know it.
        public var url: String

        /// An account.
        public init(directoryURL: String, key: [UInt8], url: String) {
            (self.directoryURL, self.key, self.url) = (directoryURL, key, url)
        }
    }

    /// A certificate that was asked for.
    public struct Order: Hashable, Sendable {
        /// From whom, and for which names.
        public var spec: CertificateSpec
        /// Where the issuer says how it stands.
        public var url: String
        /// The private key that the certificate is for (P-256).
        public var key: [UInt8]
        /// What the issuer asks the names for, to see whose they are.
        public var tokens: [String]
        /// What follows a token in each answer, behind a full stop: it shows which account has asked.
        public var thumbprint: String
        /// The names that were ordered: all of `wish`, or those that haven't just failed.
        public var names: [String]

        /// An order. Without `names`, it's for all of `wish`.
        public init(
            spec: CertificateSpec, url: String, key: [UInt8], tokens: [String], thumbprint: String,
            names: [String]? = nil
        ) {
            self.names = names ?? spec.names
            (self.spec, self.url, self.key) = (spec, url, key)
            (self.tokens, self.thumbprint) = (tokens, thumbprint)
        }

        /// What a node answers to whoever asks for this token; nil if it belongs to another order.
        public func keyAuthorization(forToken token: some StringProtocol) -> String? {
            tokens.contains { $0 == token } ? "\(token).\(thumbprint)" : nil
        }
    }

    /// A certificate that was given, with its key.
    public struct IssuedCertificate: Hashable, Sendable {
        /// Who gave it, and which names the settings had.
        public var spec: CertificateSpec
        /// From when to when it is valid, in seconds since 1970.
        public var validity: Range<Int64>
        /// The certificate and those that lead from it to one that browsers know, as PEM.
        public var chain: [UInt8]
        /// Its private key (P-256).
        public var key: [UInt8]
        /// The names that it's valid for: those of `wish` that passed validation.
        public var names: [String]

        /// A certificate. Without `names`, it's for all of `wish`.
        public init(spec: CertificateSpec, validity: Range<Int64>, chain: [UInt8], key: [UInt8], names: [String]? = nil)
        {
            (self.spec, self.validity, self.chain, self.key) = (spec, validity, chain, key)
            self.names = names ?? spec.names
        }

        /// Tells it from other certificates.
        public var checksum: UInt64 { Checksum64.of(chain) }

        /// Whether it's valid for all these names.
        public func covers(_ wanted: [String]) -> Bool { wanted.allSatisfy(names.contains) }
    }

    private let records: SharedRecords

    init(_ records: SharedRecords) { self.records = records }

    /// What a node had on its disk when it stopped, as `SiteReplication.Action.store` has kept it.
    public init(persisted: [UInt8]?) {
        records = persisted.flatMap { PersistedSiteState(decoding: $0) }?.records ?? SharedRecords()
    }

    static let (accountRecord, orderRecord, issuedRecord, historyRecord) = (
        "acme account", "acme order", "acme certificate", "acme history"
    )
    static let previousRecord = "acme former"

    /// The account; nil if there is none yet.
    public var account: Account? { read(Self.accountRecord) { (reader) throws(DecodeError) in try reader.account() } }
    /// The certificate that is being got.
    public var order: Order? { read(Self.orderRecord) { (reader) throws(DecodeError) in try reader.order() } }
    /// The last certificate.
    public var issued: IssuedCertificate? {
        read(Self.issuedRecord) { (reader) throws(DecodeError) in try reader.issued() }
    }
    /// An earlier certificate. It's kept for names that failed at a renewal, so that they work until it expires.
    public var previous: IssuedCertificate? {
        read(Self.previousRecord) { (reader) throws(DecodeError) in try reader.issued() }
    }
    /// How the last tries went.
    public var history: IssuanceHistory? {
        read(Self.historyRecord) { (reader) throws(DecodeError) in try reader.issuanceHistory() }
    }

    /// The history for these settings: a new one if the last tries were for others.
    public func history(for spec: CertificateSpec) -> IssuanceHistory {
        history.flatMap { $0.spec == spec ? $0 : nil } ?? IssuanceHistory(spec: spec)
    }

    /// Whether there are remains of a certificate or an order that two nodes wrote at once.
    public var hasOrphanedParts: Bool {
        [Self.orderRecord, Self.issuedRecord, Self.previousRecord].contains(where: records.hasOrphanedParts)
    }

    private func read<Value>(_ name: String, _ read: (inout ByteReader) throws(DecodeError) -> Value) -> Value? {
        guard let bytes = records.multipartValue(name) else { return nil }
        var reader = ByteReader(bytes)
        // Bytes behind it are a newer version's.
        return try? read(&reader)
    }
}

/// A certificate that people want.
public struct CertificateSpec: Hashable, Sendable {
    /// The issuer's directory.
    public let directoryURL: String
    /// The names, sorted.
    public let names: [String]

    /// One for these names, in whatever order the settings have them.
    public init(directoryURL: String, names: [String]) {
        self.directoryURL = directoryURL
        self.names = Set(names).sorted()
    }
}

extension SiteReport {
    /// What the nodes share of the certificates for public names.
    public var issuance: Issuance { Issuance(records) }
}
