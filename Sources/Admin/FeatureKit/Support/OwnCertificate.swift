package import Certificates
internal import Settings
package import WebServer

/// A certificate of the owner with its matching key, from this node's files or from the cluster.
package struct OwnCertificate: Equatable, Sendable {
    /// The chain and the key. Secret.
    package let pem: String
    package let summary: CertificateSummary?

    /// Why a pair can't be used, as the end of a sentence.
    package struct Problem: Error { package let reason: String }

    /// Checks a pair, and keeps nothing of its files but the chain and the key.
    package init(_ pair: ServerCertificate) throws(Problem) {
        if case .unusable(let reason) = pair.warning(at: nil) { throw Problem(reason: reason) }
        guard let pem = pair.pem else { throw Problem(reason: "they can't be read") }
        (self.pem, summary) = (pem, pair.leaf.flatMap(CertificateSummary.init))
    }

    /// Parses the cluster's value; nil if it is missing or unusable.
    package init?(value: String?) {
        guard let pem = SharedFile.text(of: value) else { return nil }
        try? self.init(ServerCertificate(pem: pem))
    }

    package var pair: ServerCertificate { ServerCertificate(pem: pem) }
    /// The cluster's value for it; nil if it is too large.
    package var value: String? { SharedFile.value(of: pem) }
    package var digest: String { SharedFile.digest(of: Array(pem.utf8)) }

    /// Whether it has expired at `now`, in Unix seconds; false if the clock isn't set.
    package func isExpired(at now: Int64?) -> Bool {
        guard let now, let summary else { return false }
        return summary.notAfter <= now
    }

    /// Whether it is valid for all names and addresses of `other`.
    package func covers(_ other: OwnCertificate) -> Bool {
        (summary?.alternativeNames ?? []).isSuperset(of: other.summary?.alternativeNames ?? [])
    }
}

/// The owner's certificates that a node serves.
package struct OwnCertificates: Equatable, Sendable {
    /// The default certificate; nil if the settings name files, but there is no usable certificate.
    package var primary: OwnCertificate?
    /// A certificate that overrides the default for its own names.
    package var named: OwnCertificate?
    /// Why this node's files can't be used.
    package var fileProblem: String?
    /// A warning that a certificate expires, or is this node's alone.
    package var warning: String?

    package init(primary: OwnCertificate?, named: OwnCertificate? = nil, fileProblem: String? = nil) {
        (self.primary, self.named, self.fileProblem) = (primary, named, fileProblem)
    }
}
