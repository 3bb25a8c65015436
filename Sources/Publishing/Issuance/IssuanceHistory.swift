/// How the last tries to get a certificate went. All nodes know it, so that one that takes over doesn't begin anew.
public struct IssuanceHistory: Hashable, Sendable {
    /// Why there is no new certificate.
    public struct Failure: Hashable, Sendable {
        /// What kind of failure it is.
        public var reason: IssuanceFailure
        /// What the issuer or the system says of it, made fit for people.
        public var detail: String
        /// When, in seconds since 1970.
        public var time: Int64
        /// When to try again.
        public var retryAt: Int64
        /// How many there were in a row.
        public var count: Int

        /// A failure.
        public init(reason: IssuanceFailure, detail: String, time: Int64, retryAt: Int64, count: Int) {
            (self.reason, self.detail, self.time, self.retryAt, self.count) = (reason, detail, time, retryAt, count)
        }
    }

    /// When the next order is placed.
    public enum NextOrder: UInt8, Hashable, Sendable {
        /// When the certificate is due, and the backoff is over.
        case whenDue = 0
        /// At once, for all names: somebody has asked for it.
        case requested = 1
        /// At once, without ``IssuanceHistory/failedNames``.
        case withoutFailedNames = 2
    }

    /// What the issuer has said about renewing a certificate (ARI, RFC 9773).
    public struct RenewalInfo: Hashable, Sendable {
        /// The certificate's checksum.
        public var certificateChecksum: UInt64
        /// When to renew it, in seconds since 1970; nil if the issuer hasn't said.
        public var renewAt: Int64?
        /// When to ask again.
        public var nextCheck: Int64

        /// What was said.
        public init(certificateChecksum: UInt64, renewAt: Int64?, nextCheck: Int64) {
            (self.certificateChecksum, self.renewAt, self.nextCheck) = (certificateChecksum, renewAt, nextCheck)
        }
    }

    /// What was wanted. Tries for something else say nothing of it.
    public var spec: CertificateSpec
    /// The last try, if it failed.
    public var failure: Failure?
    /// When certificates were given for it, in seconds since 1970: the last ones.
    public var successes: [Int64]
    /// The names that failed at the last try.
    public var failedNames: [FailedName] = []
    /// When the next order is placed.
    public var nextOrder = NextOrder.whenDue
    /// The issuer's last advice on renewal.
    public var renewalInfo: RenewalInfo?

    /// A history.
    public init(spec: CertificateSpec, failure: Failure? = nil, successes: [Int64] = []) {
        (self.spec, self.failure, self.successes) = (spec, failure, successes)
    }
}

extension IssuanceHistory {
    private static let week: Int64 = 7 * 86400
    /// So many certificates a week are enough for the same names. Let's Encrypt gives five.
    private static let maxIssuancesPerWeek = 3
    /// How long to wait after each failure in a row: the first may be over soon, and nobody should ask for ever in vain.
    private static let backoffs: [Int64] = [300, 900, 3600, 4 * 3600, 12 * 3600, 86400]
    /// No issuer can make a node wait longer.
    private static let maxRetryAfter: Int64 = 14 * 86400
    /// What lies further ahead was noted by a node whose clock was wrong.
    private static let maxClockSkew: Int64 = 3600

    /// When something may be wanted again of the issuer, in seconds since 1970. Certificates that hold for less than a week are wanted more
    /// often; `lifetime` is that of the last one. A renewal that became `due` after the last failure doesn't wait for its backoff.
    public func nextTry(at time: Int64, lifetime: Int64? = nil, due: Int64? = nil) -> Int64 {
        let week = min(Self.week, lifetime ?? Self.week)
        let recent = successes.filter { $0 > time - week && $0 <= time + Self.maxClockSkew }.sorted()
        let rateLimitEnd =
            recent.count < Self.maxIssuancesPerWeek ? 0 : recent[recent.count - Self.maxIssuancesPerWeek] + week
        guard let failure, failure.time <= time + Self.maxClockSkew else { return rateLimitEnd }
        guard let due, due > failure.time else { return max(rateLimitEnd, failure.retryAt) }
        return max(rateLimitEnd, min(failure.retryAt, due))
    }

    /// The history after one more failure. `pause`: how many seconds the issuer wants to be left alone, if it says so.
    public func recordingFailure(_ reason: IssuanceFailure, _ detail: String, retryAfter: Int64?, at time: Int64)
        -> IssuanceHistory
    {
        var next = self
        next.nextOrder = .whenDue
        let count = (failure?.count ?? 0) + 1
        let backoff = Self.backoffs[min(count, Self.backoffs.count) - 1]
        next.failure = Failure(
            reason: reason, detail: detail, time: time,
            retryAt: time + max(backoff, min(retryAfter ?? 0, Self.maxRetryAfter)), count: count)
        return next
    }

    /// The history after a certificate was given. If it lacks names, those are tried again as after a failure.
    public func recordingSuccess(at time: Int64, names: [String]? = nil) -> IssuanceHistory {
        var next = IssuanceHistory(spec: spec, successes: successes.suffix(Self.maxIssuancesPerWeek - 1) + [time])
        guard let names, names != spec.names else { return next }
        (next.failure, next.failedNames) = (failure, failedNames.filter { !names.contains($0.name) })
        return next.recordingFailedNames(retryAfter: nil, at: time)
    }

    /// The history after a try that has ended with ``failedNames``.
    public func recordingFailedNames(retryAfter: Int64?, at time: Int64) -> IssuanceHistory {
        let details = failedNames.prefix(3).map(\.detail).joined(separator: "; ")
        return recordingFailure(failedNames.first?.reason ?? .other, details, retryAfter: retryAfter, at: time)
    }

    /// The names of ``wish`` that haven't failed.
    public var workingNames: [String] { spec.names.filter { name in !failedNames.contains { $0.name == name } } }

    /// The names for the next order.
    public var namesToOrder: [String] { nextOrder == .withoutFailedNames ? workingNames : spec.names }
}

/// A name for which an issuer gives no certificate.
public struct FailedName: Hashable, Sendable {
    /// The name.
    public var name: String
    /// What kind of failure it is.
    public var reason: IssuanceFailure
    /// What the issuer says of it, made fit for people. It has the name in it.
    public var detail: String

    /// A name that has failed.
    public init(_ name: String, _ reason: IssuanceFailure, detail: String) {
        (self.name, self.reason, self.detail) = (name, reason, detail)
    }
}

/// Why an issuer has given no certificate, by what people can do about it.
public enum IssuanceFailure: UInt8, Hashable, Sendable, CaseIterable {
    /// Something else went wrong.
    case other = 0
    /// There is no connection to the issuer.
    case unreachable = 1
    /// The issuer has not found this cluster under a name.
    case validationFailed = 2
    /// The issuer was asked too often.
    case rateLimited = 3
    /// The issuer gives no certificate for these names.
    case refused = 4
    /// The issuer wants an account that people have to make with it.
    case needsAccount = 5
}
