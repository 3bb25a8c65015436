internal import FoundationEssentials
public import Publishing

/// Why an issuer has given no certificate.
public struct IssuerFailure: Error, Sendable {
    /// What people can do about it.
    public var reason: IssuanceFailure
    /// What the issuer or the system says of it, made fit for people.
    public var detail: String
    /// For how many seconds the issuer wants to be left alone, if it says so.
    public var pause: Int64?
    /// Whether nothing can come of the order any more.
    public var endsOrder = false
    /// The names that are the cause. An order without them may succeed.
    public var names: [FailedName] = []
    /// Whether the issuer has deactivated the account, so that only a new one helps.
    public var endsAccount = false
    /// What the issuer has sent.
    private var problem: IssuerMessage.Problem?
    /// The last part of the issuer's name for the problem.
    var kind = ""

    init(_ reason: IssuanceFailure, _ detail: String = "", endsOrder: Bool = false) {
        (self.reason, self.detail, self.endsOrder) = (reason, Self.plain(detail), endsOrder)
    }

    /// What an issuer's answer says that is no success.
    init(_ response: IssuerResponse) {
        let problem = try? JSONDecoder().decode(IssuerMessage.Problem.self, from: Data(response.body))
        self.init(problem, isOfName: false)
        if detail.isEmpty { detail = "status \(response.status)" }
        if response.status == 429 { reason = .tooMany }
        pause = response.pause
        // It may be better after a while.
        endsOrder = reason != .tooMany && kind != "badNonce" && response.status < 500
    }

    /// A problem that an issuer tells. `isOfName`: whether it was found when the issuer looked for a name.
    init(_ problem: IssuerMessage.Problem?, isOfName: Bool) {
        // Of several names, the first that is no good.
        let first = problem?.subproblems?.first
        let type = first?.type ?? problem?.type ?? ""
        kind = type.split(separator: ":").last.map(String.init) ?? ""
        switch kind {
        case "connection", "dns", "incorrectResponse", "tls": reason = .notFound
        case "unauthorized": reason = isOfName ? .notFound : .other
        case "rateLimited": reason = .tooMany
        case "rejectedIdentifier", "unsupportedIdentifier", "caa": reason = .refused
        case "externalAccountRequired": reason = .needsAccount
        default: reason = .other
        }
        let detail = first?.detail ?? problem?.detail ?? ""
        self.detail = Self.plain((first?.identifier.map { "\($0.value): " } ?? "") + detail)
        (endsOrder, self.problem) = (true, problem)
        endsAccount = kind == "unauthorized" && !isOfName && detail.contains("deactivated")
    }

    /// Whether a challenge was answered before: Boulder's is `pending` while it validates, and refuses a second request.
    var isAlreadyAnswered: Bool {
        kind == "conflict" || kind == "malformed" && (detail.contains("pending") || detail.contains("processing"))
    }

    /// The same as the failure of one name.
    func of(_ name: String) -> FailedName {
        FailedName(name, reason, detail: detail.contains(name) ? detail : "\(name): \(detail)")
    }

    /// The same with those of the `ordered` names that the issuer blames. Boulder lists several as subproblems, and a single one only
    /// in its text.
    func blaming(among ordered: [String]) -> IssuerFailure {
        var failure = self
        for problem in problem?.subproblems ?? [] {
            guard let name = problem.identifier?.value.lowercased(), ordered.contains(name) else { continue }
            failure.names.append(IssuerFailure(problem, isOfName: true).of(name))
        }
        let text = problem?.detail?.lowercased() ?? ""
        let isLimitOfName = reason == .tooMany && (text.contains("failed authorization") || text.contains("prevented"))
        guard failure.names.isEmpty, reason == .refused || isLimitOfName else { return failure }
        let words = text.split { !$0.isLetter && !$0.isNumber && $0 != "-" && $0 != "." }
        failure.names = ordered.filter { name in words.contains { $0 == name || $0 == name + "." } }.map(of)
        return failure
    }

    private static let longestDetail = 300

    /// A text from outside, without anything that a terminal might obey.
    private static func plain(_ text: String) -> String {
        var plain = ""
        for scalar in text.unicodeScalars.prefix(longestDetail) {
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .surrogate: plain += " "
            default: plain.unicodeScalars.append(scalar)
            }
        }
        while let last = plain.last, last == "." || last == " " { plain.removeLast() }
        return plain
    }
}
