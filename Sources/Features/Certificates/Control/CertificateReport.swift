/// The certificate that clients get, as `bramble certificate --json` prints it. Times are Unix time in seconds.
struct CertificateReport: Codable, Hashable, Sendable {
    /// Where a certificate comes from.
    enum Source: String, CaseIterable, Codable, Sendable {
        /// The cluster's own CA.
        case cluster
        /// The owner's files, on this node or sent by another.
        case files
        /// An ACME server.
        case acme
    }

    /// A configured name for which issuance failed.
    struct FailedName: Codable, Hashable, Sendable {
        /// The host name.
        var name: String
        /// The ACME server's error message.
        var error: String
    }

    /// The certificate's source.
    var source: Source
    /// The names that the certificate is valid for; empty while there is no certificate.
    var names: [String]
    /// The ACME directory URL, or the issuer of a certificate from files.
    var issuer: String?
    /// The expiry time.
    var expires: Int64?
    /// The time of the next ACME attempt; nil during an attempt, or if this node's clock isn't set.
    var nextAttempt: Int64?
    /// Whether an ACME attempt is in progress.
    var isRenewing = false
    /// The error of the last attempt; nil if it didn't fail.
    var lastError: String?
    /// The names that failed in the last attempt.
    var failedNames: [FailedName] = []

    enum CodingKeys: String, CodingKey {
        case source, names, issuer, expires
        case nextAttempt = "next_attempt"
        case isRenewing = "renewing"
        case lastError = "last_error"
        case failedNames = "failed_names"
    }
}
