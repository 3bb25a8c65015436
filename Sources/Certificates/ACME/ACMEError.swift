internal import FoundationEssentials
public import Publishing

/// Why an issuer has given no certificate.
public struct ACMEError: Error, Sendable {
    /// What people can do about it.
    public var reason: IssuanceFailure
    /// What the issuer or the system says of it, made fit for people.
    public var detail: String
    /// For how many seconds the issuer wants to be left alone, if it says so.
    public var retryAfter: Int64?
    /// Whether nothing can come of the order any more.
    public var invalidatesOrder = false
    /// The names that are the cause. An order without them may succeed.
    public var failedNames: [FailedName] = []
    /// Whether the issuer has deactivated the account, so that only a new one helps.
    public var isAccountDeactivated = false
    /// What the issuer has sent.
    private var problem: ACMEMessage.Problem?
    /// The last part of the issuer's name for the problem.
    var problemType = ""

    init(_ reason: IssuanceFailure, _ detail: String = "", invalidatesOrder: Bool = false) {
        (self.reason, self.detail, self.invalidatesOrder) = (reason, Self.sanitize(detail), invalidatesOrder)
    }

    /// What an issuer's answer says that is no success.
    init(_ response: ACMEResponse) {
        let problem = try? JSONDecoder().decode(ACMEMessage.Problem.self, from: Data(response.body))
        self.init(problem, isValidationError: false)
        if detail.isEmpty { detail = "status \(response.status)" }
        if response.status == 429 { reason = .rateLimited }
        retryAfter = response.retryAfter
        // It may be better after a while.
        invalidatesOrder = reason != .rateLimited && problemType != "badNonce" && response.status < 500
    }

    /// A problem that an issuer tells. `isValidationError`: whether it was found when the issuer looked for a name.
    init(_ problem: ACMEMessage.Problem?, isValidationError: Bool) {
        // Of several names, the first that is no good.
        let first = problem?.subproblems?.first
        let type = first?.type ?? problem?.type ?? ""
        problemType = type.split(separator: ":").last.map(String.init) ?? ""
        switch problemType {
        case "connection", "dns", "incorrectResponse", "tls": reason = .validationFailed
        case "unauthorized": reason = isValidationError ? .validationFailed : .other
        case "rateLimited": reason = .rateLimited
        case "rejectedIdentifier", "unsupportedIdentifier", "caa": reason = .refused
        case "externalAccountRequired": reason = .needsAccount
        default: reason = .other
        }
        let detail = first?.detail ?? problem?.detail ?? ""
        self.detail = Self.sanitize((first?.identifier.map { "\($0.value): " } ?? "") + detail)
        (invalidatesOrder, self.problem) = (true, problem)
        isAccountDeactivated = problemType == "unauthorized" && !isValidationError && detail.contains("deactivated")
    }

    /// Whether a challenge was answered before: Boulder's is `pending` while it validates, and refuses a second request.
    var isChallengeAlreadyAnswered: Bool {
        problemType == "conflict"
            || problemType == "malformed" && (detail.contains("pending") || detail.contains("processing"))
    }

    /// The same as the failure of one name.
    func asFailedName(_ name: String) -> FailedName {
        FailedName(name, reason, detail: detail.contains(name) ? detail : "\(name): \(detail)")
    }

    /// The same with those of the `ordered` names that the issuer blames. Boulder lists several as subproblems, and a single one only
    /// in its text.
    func attributingNames(among ordered: [String]) -> ACMEError {
        var failure = self
        for problem in problem?.subproblems ?? [] {
            guard let name = problem.identifier?.value.lowercased(), ordered.contains(name) else { continue }
            failure.failedNames.append(ACMEError(problem, isValidationError: true).asFailedName(name))
        }
        let text = problem?.detail?.lowercased() ?? ""
        let isPerNameRateLimit =
            reason == .rateLimited && (text.contains("failed authorization") || text.contains("prevented"))
        guard failure.failedNames.isEmpty, reason == .refused || isPerNameRateLimit else { return failure }
        let words = text.split { !$0.isLetter && !$0.isNumber && $0 != "-" && $0 != "." }
        failure.failedNames = ordered.filter { name in words.contains { $0 == name || $0 == name + "." } }.map(
            asFailedName)
        return failure
    }

    private static let maxDetailLength = 300

    /// A text from outside, without anything that a terminal might obey.
    private static func sanitize(_ text: String) -> String {
        var sanitized = ""
        for scalar in text.unicodeScalars.prefix(maxDetailLength) {
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .surrogate: sanitized += " "
            default: sanitized.unicodeScalars.append(scalar)
            }
        }
        while let last = sanitized.last, last == "." || last == " " { sanitized.removeLast() }
        return sanitized
    }
}
