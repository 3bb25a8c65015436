/// The outcome of recent attempts to get a certificate.
///
/// The history is replicated, so a node that takes over keeps the backoff and the rate limit.
public struct IssuanceHistory: Hashable, Sendable {
    /// A failed attempt.
    public struct Failure: Hashable, Sendable {
        /// What kind of failure it is.
        public var reason: IssuanceFailure
        /// The error from the ACME server or the system, worded for users.
        public var detail: String
        /// The time of the failure, in seconds since 1970.
        public var time: Int64
        /// When to try again.
        public var retryAt: Int64
        /// The number of consecutive failures.
        public var count: Int

        /// Creates a failure.
        public init(reason: IssuanceFailure, detail: String, time: Int64, retryAt: Int64, count: Int) {
            (self.reason, self.detail, self.time, self.retryAt, self.count) = (reason, detail, time, retryAt, count)
        }
    }

    /// When the next order is placed.
    public enum NextOrder: UInt8, Hashable, Sendable {
        /// When the certificate is due, and the backoff is over.
        case whenDue = 0
        /// At once, for all names, because a user requested it.
        case requested = 1
        /// At once, without ``IssuanceHistory/failedNames``.
        case withoutFailedNames = 2
    }

    /// The CA's advice on when to renew a certificate (ARI, RFC 9773).
    public struct RenewalInfo: Hashable, Sendable {
        /// The certificate's checksum.
        public var certificateChecksum: UInt64
        /// When to renew, in seconds since 1970; nil if the CA gave no advice.
        public var renewAt: Int64?
        /// When to query the CA again.
        public var nextCheck: Int64

        /// Creates renewal information.
        public init(certificateChecksum: UInt64, renewAt: Int64?, nextCheck: Int64) {
            (self.certificateChecksum, self.renewAt, self.nextCheck) = (certificateChecksum, renewAt, nextCheck)
        }
    }

    /// The spec that this history applies to. Attempts for another spec don't count.
    public var spec: CertificateSpec
    /// The last try, if it failed.
    public var failure: Failure?
    /// The times of the most recent issuances, in seconds since 1970.
    public var successes: [Int64]
    /// The names that failed at the last try.
    public var failedNames: [FailedName] = []
    /// When the next order is placed.
    public var nextOrder = NextOrder.whenDue
    /// The CA's latest renewal advice.
    public var renewalInfo: RenewalInfo?

    /// Creates a history.
    public init(spec: CertificateSpec, failure: Failure? = nil, successes: [Int64] = []) {
        (self.spec, self.failure, self.successes) = (spec, failure, successes)
    }
}

extension IssuanceHistory {
    private static let week: Int64 = 7 * 86400
    /// The weekly limit of certificates for the same names. Let's Encrypt allows five.
    private static let maxIssuancesPerWeek = 3
    /// The weekly number of certificates after which even renewals that the CA advises are throttled to one per
    /// `advisedInterval`. This bounds the loop with a CA that always advises renewing at once.
    private static let maxAdvisedBurst = 5
    private static let advisedInterval: Int64 = 86400
    /// The backoff after each consecutive failure, in seconds: short for transient errors, long for lasting ones.
    private static let backoffs: [Int64] = [300, 900, 3600, 4 * 3600, 12 * 3600, 86400]
    /// The cap on a delay that the ACME server asks for, in seconds.
    private static let maxRetryAfter: Int64 = 14 * 86400
    /// Timestamps further in the future than this come from a node with a wrong clock and are ignored.
    private static let maxClockSkew: Int64 = 3600

    /// Returns the earliest time for the next order, in seconds since 1970.
    ///
    /// `lifetime` is that of the last certificate; if it is under a week, the rate limit's window shrinks to it. A
    /// renewal that became `due` after the last failure doesn't wait for that failure's backoff. One that
    /// `isAdvised` by the CA (ARI) is exempt from the weekly limit.
    public func nextOrderTime(at time: Int64, lifetime: Int64? = nil, due: Int64? = nil, isAdvised: Bool = false)
        -> Int64
    {
        let window = min(Self.week, lifetime ?? Self.week)
        let recent = successes.filter { $0 > time - window && $0 <= time + Self.maxClockSkew }.sorted()
        let limit = isAdvised ? Self.maxAdvisedBurst : Self.maxIssuancesPerWeek
        var rateLimitEnd = recent.count < limit ? 0 : recent[recent.count - limit] + window
        if isAdvised, let last = recent.last { rateLimitEnd = min(rateLimitEnd, last + Self.advisedInterval) }
        guard let failure, failure.time <= time + Self.maxClockSkew else { return rateLimitEnd }
        guard let due, due > failure.time else { return max(rateLimitEnd, failure.retryAt) }
        return max(rateLimitEnd, min(failure.retryAt, due))
    }

    /// Returns the history with one more failure. `retryAfter` is the delay in seconds that the ACME server asked for,
    /// if any.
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

    /// Returns the history while no order is placed, because it would fail. That adds no backoff: the time and the count
    /// stay those of the last real attempt.
    public func postponing(_ reason: IssuanceFailure, _ detail: String, at time: Int64) -> IssuanceHistory {
        var next = self
        next.failure = Failure(
            reason: reason, detail: detail, time: failure?.time ?? time, retryAt: 0, count: failure?.count ?? 0)
        return next
    }

    /// Returns the history after an issuance. Names that the certificate lacks are retried with backoff, as after a
    /// failure.
    public func recordingSuccess(at time: Int64, names: [String]? = nil) -> IssuanceHistory {
        var next = IssuanceHistory(spec: spec, successes: successes.suffix(Self.maxAdvisedBurst - 1) + [time])
        guard let names, names != spec.names else { return next }
        (next.failure, next.failedNames) = (failure, failedNames.filter { !names.contains($0.name) })
        return next.recordingFailedNames(retryAfter: nil, at: time)
    }

    /// Returns the history after an attempt that ended with ``failedNames``.
    public func recordingFailedNames(retryAfter: Int64?, at time: Int64) -> IssuanceHistory {
        let details = failedNames.prefix(3).map(\.detail).joined(separator: "; ")
        return recordingFailure(failedNames.first?.reason ?? .other, details, retryAfter: retryAfter, at: time)
    }

    /// The names of ``spec`` that haven't failed.
    public var workingNames: [String] { spec.names.filter { name in !failedNames.contains { $0.name == name } } }

    /// The names for the next order.
    public var namesToOrder: [String] { nextOrder == .withoutFailedNames ? workingNames : spec.names }
}

/// A domain name for which the CA did not issue a certificate.
public struct FailedName: Hashable, Sendable {
    /// The domain name.
    public var name: String
    /// What kind of failure it is.
    public var reason: IssuanceFailure
    /// The ACME server's error, worded for users. The text includes the domain name.
    public var detail: String

    /// Creates a failed name.
    public init(_ name: String, _ reason: IssuanceFailure, detail: String) {
        (self.name, self.reason, self.detail) = (name, reason, detail)
    }
}

/// Why no certificate was issued, grouped by what the user can do about it.
public enum IssuanceFailure: UInt8, Hashable, Sendable, CaseIterable {
    /// Something else went wrong.
    case other = 0
    /// The ACME server could not be reached.
    case unreachable = 1
    /// The CA could not reach this cluster under one of the names.
    case validationFailed = 2
    /// The CA's rate limit was exceeded.
    case rateLimited = 3
    /// The CA refuses to issue certificates for these names.
    case refused = 4
    /// The CA requires an account that the user must create first.
    case needsAccount = 5
    /// The TXT record for a DNS-01 challenge could not be written, or the CA did not find it.
    case dnsFailed = 6
    /// A name may lead to another home, which can't be asked to answer the HTTP-01 challenge.
    case homeUnreachable = 7
}
