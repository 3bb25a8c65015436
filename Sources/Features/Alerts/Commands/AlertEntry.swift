internal import Settings
internal import Wire

/// The setting that `bramble alert add` writes, and the secrets that it asks for.
struct AlertEntry: Sendable {
    /// The service; nil for the heartbeat.
    let kind: AlertTarget.Kind?
    let chat: String

    /// A prompt for each secret.
    var prompts: [String] {
        switch kind {
        case nil: ["Paste the URL to ping: "]
        case .telegram: ["Paste the bot's token: "]
        case .slack, .discord: ["Paste the webhook's URL: "]
        case .gotify: ["Paste the server's URL: ", "Paste the app's token: "]
        case .ntfy, .homeAssistant, .json: ["Paste the URL: ", "Paste the token, or press Enter if there is none: "]
        }
    }

    /// Returns the value for `bramble config set`, given the answers to the prompts. It has the secret fields even if
    /// they are empty, because missing ones would keep their old values.
    func value(_ answers: [String]) throws(FileEditError) -> String {
        let secrets = answers.map { String($0.trimmed) }
        guard let first = secrets.first, !first.isEmpty else {
            throw FileEditError("the \(kind == .telegram ? "token" : "URL") is empty, so nothing was changed.")
        }
        guard secrets.dropFirst(prompts.count).allSatisfy(\.isEmpty) else {
            throw FileEditError(
                "the input has more than \(HumanFormat.count(prompts.count, "line")), so nothing was changed.")
        }
        guard let kind else { return TOMLNode.string(first).line }
        let (url, token) = kind == .telegram ? ("", first) : (first, secrets.dropFirst().first ?? "")
        let fields = ["kind": kind.rawValue, "url": url, "token": token, "chat": chat]
        return TOMLNode.table(fields.mapValues(TOMLNode.string)).line
    }
}
