/// The certificate that visitors get, as `bramble certificate --json` prints it. Times are in seconds since 1970.
public struct CertificateReport: Codable, Hashable, Sendable {
    /// Where a certificate comes from.
    public enum Source: String, Codable, Sendable {
        /// The cluster's own authority.
        case cluster
        /// The files that the settings name.
        case files
        /// An ACME issuer.
        case acme
    }

    /// A name in the settings that has failed.
    public struct FailedName: Codable, Hashable, Sendable {
        /// The name.
        public var name: String
        /// What the issuer says.
        public var error: String

        /// A name with its error.
        public init(name: String, error: String) { (self.name, self.error) = (name, error) }
    }

    /// Where it comes from.
    public var source: Source
    /// The names that it's valid for; none while there is no certificate.
    public var names: [String]
    /// The ACME directory, or who has signed the files' certificate.
    public var issuer: String?
    /// When it expires.
    public var expires: Int64?
    /// When the nodes ask the issuer next; nil while they do, or if this node doesn't know the time.
    public var nextAttempt: Int64?
    /// Whether they are asking now.
    public var isRenewing = false
    /// Why the last attempt has failed; nil if it hasn't.
    public var lastError: String?
    /// The names that have failed at it.
    public var failedNames: [FailedName] = []

    enum CodingKeys: String, CodingKey {
        case source, names, issuer, expires
        case nextAttempt = "next_attempt"
        case isRenewing = "renewing"
        case lastError = "last_error"
        case failedNames = "failed_names"
    }

    /// A certificate without any attempts.
    public init(_ source: Source, names: [String], issuer: String?, expires: Int64?) {
        (self.source, self.names, self.issuer, self.expires) = (source, names, issuer, expires)
    }
}
