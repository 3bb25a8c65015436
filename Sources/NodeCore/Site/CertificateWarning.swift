public import Publishing

/// What people should know of the certificate for their public names.
public struct IssuanceNotice: Hashable, Sendable {
    /// What is wrong, as a sentence without its full stop.
    public let problem: String
    /// What to do about it, in sentences.
    public let advice: String

    /// What to say of one failure.
    public init(_ failure: IssuanceHistory.Failure, _ wish: CertificateWish, failed: [FailedName] = []) {
        let names = failed.isEmpty ? wish : CertificateWish(issuer: wish.issuer, names: failed.map(\.name))
        self.init(
            problem: "There is no new certificate for \(names.shortText): \(failure.text(for: wish))",
            advice: failure.advice)
    }

    init(problem: String, advice: String) { (self.problem, self.advice) = (problem, advice) }

    /// Both.
    public var text: String { "\(problem). \(advice)" }
}

extension Issuance {
    /// People hear at once that there is no certificate. One that still holds is renewed weeks before its end, and the first failure may be
    /// the last: so they hear of the second.
    private static let quietFailures = 1
    private static let day: Int64 = 86400
    private static let lastDays: Int64 = 14

    /// What people should know; nil while all is well. `time` is in seconds since 1970, nil on a node that doesn't know it.
    public func notice(for wish: CertificateWish, at time: Int64?) -> IssuanceNotice? {
        guard !wish.names.isEmpty else { return nil }
        let history = history(for: wish)
        // Another kind of failure concerns the working names, too, once their certificate is near its end.
        let areOthersSafe = issued.map { $0.period.upperBound - (time ?? 0) > Self.lastDays * Self.day } ?? false
        let isPartial =
            !history.failedNames.isEmpty && !history.workingNames.isEmpty
            && (areOthersSafe || history.failure?.reason == history.failedNames.first?.reason)
        let affected = isPartial ? history.failedNames.map(\.name) : wish.names
        let names = CertificateWish(issuer: wish.issuer, names: affected).shortText
        let covering = [issued, former].compactMap { $0 }.first { $0.wish.issuer == wish.issuer && $0.covers(affected) }
        guard let failure = history.failure else {
            guard covering == nil, time == nil else { return nil }
            return IssuanceNotice(
                problem: "There is no certificate for \(names) yet, because this node doesn't know the time",
                advice: "It requests one when its clock is set, which needs a connection to the Internet.")
        }
        let othersWork = isPartial && issued?.covers(history.workingNames) == true
        let advice = (othersWork ? "The other names have their certificate. " : "") + failure.advice
        let reason = failure.text(for: wish)
        guard let issued = covering else {
            return IssuanceNotice(problem: "There is no certificate for \(names) yet: \(reason)", advice: advice)
        }
        guard let time else { return nil }
        let left = issued.period.upperBound - time
        guard left > 0 else {
            return IssuanceNotice(
                problem: "The certificate for \(names) has expired and can't be renewed: \(reason)",
                advice: advice)
        }
        guard isPartial || failure.count > Self.quietFailures || left < Self.lastDays * Self.day else { return nil }
        let days = (left + Self.day - 1) / Self.day
        return IssuanceNotice(
            problem:
                "The certificate for \(names) expires in \(days) day\(days == 1 ? "" : "s") and can't be renewed: \(reason)",
            advice: advice)
    }
}

extension CertificateWish {
    /// Its names, in a few words.
    var shortText: String {
        let first = names.first ?? ""
        return names.count <= 1 ? first : "\(first) and \(names.count - 1) more"
    }
}

extension IssuanceHistory.Failure {
    /// Why there is no certificate, as a part of a sentence.
    public func text(for wish: CertificateWish) -> String {
        let place = wish.issuer.split(separator: "/").dropFirst().first.map(String.init) ?? wish.issuer
        let host = place.hasSuffix(".letsencrypt.org") ? "Let's Encrypt" : place
        let text =
            switch reason {
            case .unreachable: "this cluster can't connect to \(host), which issues it"
            case .notFound: "\(host) can't reach this cluster by name"
            case .tooMany: "\(host) has had too many requests"
            case .refused: "\(host) doesn't issue certificates for these names"
            case .needsAccount: "\(host) needs an account that you make on its website"
            case .other: "something went wrong between this cluster and \(host)"
            }
        return detail.isEmpty ? text : "\(text) (\(detail))"
    }

    /// What to do, in sentences.
    var advice: String {
        let advice =
            switch reason {
            case .unreachable: "Check that the nodes can reach the Internet."
            case .notFound:
                "Port 80 must be reachable from the Internet, and the name must lead to your address there."
            case .tooMany: "Such limits end by themselves, unless its message says what to do."
            case .refused: "Check the names under [https]."
            case .needsAccount:
                "Get its key ID and its HMAC key there, and set eab_key_id and eab_hmac_key under [https]."
            case .other: "Check the issuer under [https]."
            }
        return advice + " Bramble keeps trying, less and less often. To try now, run `sudo bramble certificate renew`."
    }
}
