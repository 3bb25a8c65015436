internal import ClusterState
internal import FoundationEssentials

/// A failed ACME operation.
struct ACMEError: Error, Sendable {
    /// The category of the failure, which determines the advice to the user.
    var reason: IssuanceFailure
    /// The message from the server or the system, sanitized for display.
    var detail: String
    /// The server's `Retry-After` value in seconds, if it sent one.
    var retryAfter: Int64?
    /// Whether the order can no longer succeed.
    var invalidatesOrder = false
    /// The names that caused the failure. An order without them may succeed.
    var failedNames: [FailedName] = []
    /// Whether the server has deactivated the account, so that a new one is needed.
    var isAccountDeactivated = false
    /// The problem document from the server.
    private var problem: ACMEMessage.Problem?
    /// The last component of the problem's type URN, such as `badNonce`.
    var problemType = ""

    /// Creates an error. `detail` may be untrusted text.
    init(_ reason: IssuanceFailure, _ detail: String = "", invalidatesOrder: Bool = false) {
        (self.reason, self.detail, self.invalidatesOrder) = (reason, Self.sanitize(detail), invalidatesOrder)
    }

    /// Creates the error for names that can't be validated. An order without them may succeed.
    init(failedNames: [FailedName]) {
        self.init(failedNames.first?.reason ?? .other, failedNames.first?.detail ?? "", invalidatesOrder: true)
        self.failedNames = failedNames.map { FailedName($0.name, $0.reason, detail: Self.sanitize($0.detail)) }
    }

    /// Creates an error from an unsuccessful response.
    init(_ response: ACMEResponse) {
        let problem = try? JSONDecoder().decode(ACMEMessage.Problem.self, from: Data(response.body))
        self.init(problem, isValidationError: false)
        if detail.isEmpty { detail = "status \(response.status)" }
        if response.status == 429 { reason = .rateLimited }
        retryAfter = response.retryAfter
        // Rate limits, bad nonces and server errors are temporary.
        invalidatesOrder = reason != .rateLimited && problemType != "badNonce" && response.status < 500
    }

    /// Creates an error from a problem document. `isValidationError` says whether it arose while the server validated a
    /// name.
    init(_ problem: ACMEMessage.Problem?, isValidationError: Bool) {
        // If several names have failed, report the first.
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

    /// Creates the error for a failed order. Challenge errors are preferred, because they are more specific than the
    /// order's error.
    init(order: ACMEMessage.Order, _ authorizations: [ACMEMessage.Authorization]) {
        let failedNames = authorizations.filter { $0.status != "valid" }.compactMap { authorization -> FailedName? in
            guard let challenge = authorization.challenges.first(where: { $0.error != nil }) else { return nil }
            var failure = ACMEError(challenge.error, isValidationError: true)
            if failure.reason == .validationFailed, challenge.type == ChallengeType.dns01.rawValue {
                failure.reason = .dnsFailed
            }
            return failure.asFailedName(authorization.name)
        }
        if !failedNames.isEmpty {
            self.init(failedNames: failedNames)
        } else if let problem = order.error {
            self = ACMEError(problem, isValidationError: true).attributingNames(among: authorizations.map(\.name))
        } else {
            self.init(.other, "the order has expired", invalidatesOrder: true)
        }
    }

    /// Whether the challenge was already answered. Boulder, Let's Encrypt's server, keeps a challenge `pending` while
    /// validating it, and rejects a second POST.
    var isChallengeAlreadyAnswered: Bool {
        problemType == "conflict"
            || problemType == "malformed" && (detail.contains("pending") || detail.contains("processing"))
    }

    /// This error as the failure of a single name.
    func asFailedName(_ name: String) -> FailedName {
        FailedName(name, reason, detail: detail.contains(name) ? detail : "\(name): \(detail)")
    }

    /// A copy whose `failedNames` include the `ordered` names that the server blames. Boulder lists several names as
    /// subproblems, but a single one only in the detail text.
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
        let words = text.split { !$0.isLetter && !$0.isNumber && !"-.*".contains($0) }
        failure.failedNames = ordered.filter { name in words.contains { $0 == name || $0 == name + "." } }.map(
            asFailedName)
        return failure
    }

    private static let maxDetailLength = 300

    /// Truncates untrusted text, and replaces control characters that a terminal might interpret.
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
