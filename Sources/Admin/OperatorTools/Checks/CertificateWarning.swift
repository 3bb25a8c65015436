public import ClusterState

/// A warning for the operator about the ACME certificate for the public names.
public struct CertificateWarning: Hashable, Sendable {
    /// What is wrong, as a sentence without its full stop.
    public let problem: String
    /// What to do about it, in sentences.
    public let advice: String

    /// Creates the warning for one failed attempt. It names the `failed` names, or all desired ones if that is empty.
    public init(_ failure: IssuanceHistory.Failure, _ desired: CertificateSpec, failed: [FailedName] = []) {
        let names =
            failed.isEmpty ? desired : CertificateSpec(directoryURL: desired.directoryURL, names: failed.map(\.name))
        self.init(
            problem: "There is no new certificate for \(names.shortText): \(failure.text(for: desired))",
            advice: failure.advice)
    }

    init(problem: String, advice: String) { (self.problem, self.advice) = (problem, advice) }

    /// The problem, followed by the advice.
    public var text: String { "\(problem). \(advice)" }
}

extension Issuance {
    /// How many renewal failures are not reported. Renewal starts weeks before expiry, and one failure may be
    /// transient. A missing certificate is reported immediately.
    private static let maxUnreportedFailures = 1
    private static let secondsPerDay: Int64 = 86400
    private static let expiryWarningDays: Int64 = 14

    /// The current warning; nil if all is well. `time` is Unix time in seconds, or nil if the clock is not set.
    public func warning(for desired: CertificateSpec, at time: Int64?) -> CertificateWarning? {
        guard !desired.names.isEmpty else { return nil }
        let history = history(for: desired)
        // A different kind of failure also affects the working names, once their certificate is close to expiry.
        let areOthersSafe =
            issued.map { $0.validity.upperBound - (time ?? 0) > Self.expiryWarningDays * Self.secondsPerDay } ?? false
        let isPartial =
            !history.failedNames.isEmpty && !history.workingNames.isEmpty
            && (areOthersSafe || history.failure?.reason == history.failedNames.first?.reason)
        let affected = isPartial ? history.failedNames.map(\.name) : desired.names
        let names = CertificateSpec(directoryURL: desired.directoryURL, names: affected).shortText
        let covering = [issued, previous].compactMap { $0 }.first {
            $0.spec.directoryURL == desired.directoryURL && $0.covers(affected)
        }
        guard let failure = history.failure else {
            guard covering == nil, time == nil else { return nil }
            return CertificateWarning(
                problem: "There is no certificate for \(names) yet, because this node doesn't know the time",
                advice: "It requests one when its clock is set, which needs a connection to the Internet.")
        }
        let othersWork = isPartial && issued?.covers(history.workingNames) == true
        let advice = (othersWork ? "The other names have their certificate. " : "") + failure.advice
        let reason = failure.text(for: desired)
        guard let issued = covering else {
            return CertificateWarning(problem: "There is no certificate for \(names) yet: \(reason)", advice: advice)
        }
        guard let time else { return nil }
        let secondsLeft = issued.validity.upperBound - time
        guard secondsLeft > 0 else {
            return CertificateWarning(
                problem: "The certificate for \(names) has expired and can't be renewed: \(reason)",
                advice: advice)
        }
        guard
            isPartial || failure.count > Self.maxUnreportedFailures
                || secondsLeft < Self.expiryWarningDays * Self.secondsPerDay
        else { return nil }
        let days = (secondsLeft + Self.secondsPerDay - 1) / Self.secondsPerDay
        return CertificateWarning(
            problem:
                "The certificate for \(names) expires in \(days) day\(days == 1 ? "" : "s") and can't be renewed: \(reason)",
            advice: advice)
    }
}

extension CertificateSpec {
    /// The first name and a count of the others, for messages.
    var shortText: String {
        let first = names.first ?? ""
        return names.count <= 1 ? first : "\(first) and \(names.count - 1) more"
    }
}

extension IssuanceHistory.Failure {
    /// Why there is no certificate, as a part of a sentence.
    public func text(for desired: CertificateSpec) -> String {
        let serverHost =
            desired.directoryURL.split(separator: "/").dropFirst().first.map(String.init) ?? desired.directoryURL
        let host = serverHost.hasSuffix(".letsencrypt.org") ? "Let's Encrypt" : serverHost
        let text =
            switch reason {
            case .unreachable: "this cluster can't connect to \(host), which issues it"
            case .validationFailed: "\(host) can't reach this cluster by name"
            case .rateLimited: "\(host) has had too many requests"
            case .refused: "\(host) doesn't issue certificates for these names"
            case .needsAccount: "\(host) needs an account that you make on its website"
            case .dnsFailed: "this cluster can't prove to \(host) by DNS that the name is yours"
            case .homeUnreachable: "\(host) would ask another home, and this home has no link to it"
            case .other: "something went wrong between this cluster and \(host)"
            }
        return detail.isEmpty ? text : "\(text) (\(detail))"
    }

    /// What to do, in sentences.
    var advice: String {
        let advice =
            switch reason {
            case .unreachable: "Check that the nodes can reach the Internet."
            case .validationFailed:
                "Port 80 must be reachable from the Internet, and the name must lead to your address there."
            case .rateLimited: "Such limits end by themselves, unless its message says what to do."
            case .refused: "Check the names under [https]."
            case .needsAccount:
                "Get its key ID and its HMAC key there, and set eab_key_id and eab_hmac_key under [https]."
            case .dnsFailed:
                "Check the settings under [dns]: they must let this home write TXT records at _acme-challenge."
            case .homeUnreachable:
                "See `sudo bramble home list`. With a provider under [dns] that writes TXT records, no link is needed."
            case .other: "Check the issuer under [https]."
            }
        return advice + " Bramble keeps trying, less and less often. To try now, run `sudo bramble certificate renew`."
    }
}
