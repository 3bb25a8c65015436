/// When certificates are ordered and renewed. Times are in seconds since 1970.
public struct IssuanceSchedule: Sendable {
    private let spec: CertificateSpec
    private let issued: Issuance.IssuedCertificate?
    private let history: IssuanceHistory

    /// The default interval between two ACME Renewal Information (ARI) queries, and its bounds (RFC 9773 §4.3.2).
    private static let checkInterval: (standard: Int64, min: Int64, max: Int64) = (6 * 3600, 60, 86400)
    /// How many failed names keep their error text. The history has to fit into the shared records.
    private static let maxDetailedFailures = 20

    /// Creates the schedule for `spec`.
    public init(_ issuance: Issuance, for spec: CertificateSpec) {
        (self.spec, history) = (spec, issuance.history(for: spec))
        issued = issuance.issued.flatMap { $0.spec.directoryURL == spec.directoryURL ? $0 : nil }
    }

    /// The CA's renewal advice, if it is about the current certificate.
    private var renewalInfo: IssuanceHistory.RenewalInfo? {
        history.renewalInfo.flatMap { $0.certificateChecksum == issued?.checksum ? $0 : nil }
    }

    /// When to renew: at the time the CA advises, or else when a third of the lifetime is left. Nil without a
    /// certificate.
    private var renewalTime: Int64? {
        guard let validity = issued?.validity else { return nil }
        let lifetime = validity.upperBound - validity.lowerBound
        guard let advised = renewalInfo?.renewAt else { return validity.upperBound - lifetime / 3 }
        // Leave time for retries, whatever the CA advises.
        return min(advised, validity.upperBound - lifetime / 10)
    }

    /// Returns when to place the next order, given the current `time`. A result that is not in the future means now.
    public func nextOrderTime(at time: Int64) -> Int64 {
        guard history.nextOrder == .whenDue else { return 0 }
        let lifetime = issued.map { $0.validity.upperBound - $0.validity.lowerBound }
        var earliest = history.nextOrderTime(at: time, lifetime: lifetime, due: renewalTime)
        // The exemption from the weekly limit starts at the advised time.
        if let advised = renewalInfo?.renewAt {
            let exemptEarliest = history.nextOrderTime(at: time, lifetime: lifetime, due: renewalTime, isAdvised: true)
            earliest = min(earliest, max(exemptEarliest, advised))
        }
        // A renewal that a user requested is retried like any other.
        guard let issued, let renewalTime, issued.spec == spec, issued.covers(spec.names), history.failure == nil else {
            return earliest
        }
        return max(earliest, renewalTime)
    }

    /// Returns when to query the CA for renewal advice; nil if there is nothing to renew.
    public func nextCheck(at time: Int64) -> Int64? {
        guard let issued, issued.validity.upperBound > time else { return nil }
        // A time beyond the maximum interval comes from a node with a wrong clock.
        return renewalInfo.flatMap { $0.nextCheck <= time + Self.checkInterval.max ? $0.nextCheck : nil }
            ?? issued.validity.lowerBound
    }

    /// Returns the renewal information after an ARI query; nil if there is no certificate. `window` is the CA's
    /// suggested renewal period, or nil if it did not respond or has no ARI.
    public func updatedRenewalInfo(window: Range<Int64>?, retryAfter: Int64?, at time: Int64) -> IssuanceHistory
        .RenewalInfo?
    {
        guard let checksum = issued?.checksum else { return nil }
        // The checksum picks a pseudorandom time in the window that is the same at every check.
        let chosen = window.map { $0.lowerBound + Int64(checksum % UInt64($0.upperBound - $0.lowerBound)) }
        let interval = min(
            max(retryAfter ?? Self.checkInterval.standard, Self.checkInterval.min), Self.checkInterval.max)
        // A window in the past means "now". Its time must not move with each check, or it would end every backoff.
        let previousRenewAt = renewalInfo?.renewAt
        let due = chosen.map { $0 > time ? $0 : min(previousRenewAt ?? time, time) }
        return IssuanceHistory.RenewalInfo(
            certificateChecksum: checksum, renewAt: due ?? previousRenewAt, nextCheck: time + interval)
    }

    /// Returns the history after these names failed.
    ///
    /// The remaining names are ordered at once, unless they have a certificate that isn't due for renewal.
    public func history(after failed: [FailedName], retryAfter: Int64?, at time: Int64) -> IssuanceHistory {
        var next = history
        let earlier = history.nextOrder == .withoutFailedNames ? history.failedNames : []
        next.failedNames = earlier + failed.filter { new in !earlier.contains { $0.name == new.name } }
        next.failedNames.sort { $0.name < $1.name }
        for index in next.failedNames.indices.dropFirst(Self.maxDetailedFailures) {
            next.failedNames[index].detail = next.failedNames[index].name
        }
        let working = next.workingNames
        let areCovered = issued?.covers(working) == true && renewalTime.map { $0 > time } == true
        guard !working.isEmpty, !areCovered, next.failedNames.count > earlier.count else {
            return next.recordingFailedNames(retryAfter: retryAfter, at: time)
        }
        next.nextOrder = .withoutFailedNames
        return next
    }
}
