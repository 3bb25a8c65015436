internal import Wire

/// What the nodes share of the certificates that an issuer on the Internet gives them (ACME, RFC 8555).
///
/// It reads the records when it is asked: reports are made many times a second, and hardly any has a use for this.
public struct Issuance: Hashable, Sendable {
    /// Who the cluster is for an issuer.
    public struct Account: Hashable, Sendable {
        /// The issuer's directory.
        public var issuer: String
        /// The private key (P-256).
        public var key: [UInt8]
        /// The account's own address; empty as long as the issuer doesn't know it.
        public var address: String

        /// An account.
        public init(issuer: String, key: [UInt8], address: String) {
            (self.issuer, self.key, self.address) = (issuer, key, address)
        }
    }

    /// A certificate that was asked for.
    public struct Order: Hashable, Sendable {
        /// From whom, and for which names.
        public var wish: CertificateWish
        /// Where the issuer says how it stands.
        public var address: String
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
            wish: CertificateWish, address: String, key: [UInt8], tokens: [String], thumbprint: String,
            names: [String]? = nil
        ) {
            self.names = names ?? wish.names
            (self.wish, self.address, self.key) = (wish, address, key)
            (self.tokens, self.thumbprint) = (tokens, thumbprint)
        }

        /// What a node answers to whoever asks for this token; nil if it belongs to another order.
        public func answer(to token: some StringProtocol) -> String? {
            tokens.contains { $0 == token } ? "\(token).\(thumbprint)" : nil
        }
    }

    /// A certificate that was given, with its key.
    public struct Issued: Hashable, Sendable {
        /// Who gave it, and which names the settings had.
        public var wish: CertificateWish
        /// From when to when it is valid, in seconds since 1970.
        public var period: Range<Int64>
        /// The certificate and those that lead from it to one that browsers know, as PEM.
        public var chain: [UInt8]
        /// Its private key (P-256).
        public var key: [UInt8]
        /// The names that it's valid for: those of `wish` that passed validation.
        public var names: [String]

        /// A certificate. Without `names`, it's for all of `wish`.
        public init(wish: CertificateWish, period: Range<Int64>, chain: [UInt8], key: [UInt8], names: [String]? = nil) {
            (self.wish, self.period, self.chain, self.key) = (wish, period, chain, key)
            self.names = names ?? wish.names
        }

        /// Tells it from other certificates.
        public var checksum: UInt64 { Checksum64.of(chain) }

        /// Whether it's valid for all these names.
        public func covers(_ wanted: [String]) -> Bool { wanted.allSatisfy(names.contains) }
    }

    private let records: SharedRecords

    init(_ records: SharedRecords) { self.records = records }

    /// What a node had on its disk when it stopped, as `SiteAgreement.Action.store` has kept it.
    public init(kept: [UInt8]?) { records = kept.flatMap { KeptSite(decoding: $0) }?.records ?? SharedRecords() }

    static let (account, order, issued, history) = ("acme account", "acme order", "acme certificate", "acme history")
    static let former = "acme former"

    /// The account; nil if there is none yet.
    public var account: Account? { read(Self.account) { (reader) throws(DecodeError) in try reader.account() } }
    /// The certificate that is being got.
    public var order: Order? { read(Self.order) { (reader) throws(DecodeError) in try reader.order() } }
    /// The last certificate.
    public var issued: Issued? { read(Self.issued) { (reader) throws(DecodeError) in try reader.issued() } }
    /// An earlier certificate. It's kept for names that failed at a renewal, so that they work until it expires.
    public var former: Issued? { read(Self.former) { (reader) throws(DecodeError) in try reader.issued() } }
    /// How the last tries went.
    public var history: IssuanceHistory? {
        read(Self.history) { (reader) throws(DecodeError) in try reader.issuanceHistory() }
    }

    /// The history for these settings: a new one if the last tries were for others.
    public func history(for wish: CertificateWish) -> IssuanceHistory {
        history.flatMap { $0.wish == wish ? $0 : nil } ?? IssuanceHistory(wish: wish)
    }

    /// Whether there are remains of a certificate or an order that two nodes wrote at once.
    public var hasRemains: Bool { [Self.order, Self.issued, Self.former].contains(where: records.hasSurplusParts) }

    private func read<Value>(_ name: String, _ read: (inout ByteReader) throws(DecodeError) -> Value) -> Value? {
        guard let bytes = records.whole(name) else { return nil }
        var reader = ByteReader(bytes)
        // Bytes behind it are a newer version's.
        return try? read(&reader)
    }
}

/// A certificate that people want.
public struct CertificateWish: Hashable, Sendable {
    /// The issuer's directory.
    public let issuer: String
    /// The names, sorted.
    public let names: [String]

    /// One for these names, in whatever order the settings have them.
    public init(issuer: String, names: [String]) {
        self.issuer = issuer
        self.names = Set(names).sorted()
    }
}

extension SiteReport {
    /// What the nodes share of the certificates for public names.
    public var issuance: Issuance { Issuance(records) }
}
