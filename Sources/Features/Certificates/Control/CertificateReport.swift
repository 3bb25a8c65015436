internal import ClusterState

/// The certificate that clients get, as `bramble certificate --json` prints it. Times are Unix time in seconds.
public struct CertificateReport: Codable, Hashable, Sendable {
    /// Where a certificate comes from.
    public enum Source: String, CaseIterable, Codable, Sendable {
        /// The cluster's own CA.
        case cluster
        /// The owner's files, on this node or sent by another.
        case files
        /// An ACME server.
        case acme
    }

    /// A configured name for which issuance failed.
    public struct FailedName: Codable, Hashable, Sendable {
        /// The host name.
        public var name: String
        /// The ACME server's error message.
        public var error: String

        /// Creates an entry for a name and its error.
        public init(name: String, error: String) { (self.name, self.error) = (name, error) }
    }

    /// The certificate's source.
    public var source: Source
    /// The names that the certificate is valid for; empty while there is no certificate.
    public var names: [String]
    /// The ACME directory URL, or the issuer of a certificate from files.
    public var issuer: String?
    /// The expiry time.
    public var expires: Int64?
    /// The time of the next ACME attempt; nil during an attempt, or if this node's clock isn't set.
    public var nextAttempt: Int64?
    /// Whether an ACME attempt is in progress.
    public var isRenewing = false
    /// The error of the last attempt; nil if it didn't fail.
    public var lastError: String?
    /// The names that failed in the last attempt.
    public var failedNames: [FailedName] = []

    enum CodingKeys: String, CodingKey {
        case source, names, issuer, expires
        case nextAttempt = "next_attempt"
        case isRenewing = "renewing"
        case lastError = "last_error"
        case failedNames = "failed_names"
    }

    /// Creates a report without ACME attempt details.
    public init(_ source: Source, names: [String], issuer: String?, expires: Int64?) {
        (self.source, self.names, self.issuer, self.expires) = (source, names, issuer, expires)
    }
}
