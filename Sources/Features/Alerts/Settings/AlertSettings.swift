internal import FoundationEssentials
internal import Settings
internal import Wire

/// Each `[[alert]]`, and the heartbeat.
struct AlertSettings: Hashable, Sendable {
    /// The services that get alerts.
    var targets: [AlertTarget] = []
    /// The URL that is requested while all is well; empty for none. It is a secret.
    var heartbeat = ""
    /// How often that URL is requested.
    var heartbeatInterval = Duration.seconds(30)

    /// Whether there is anything to send.
    var isEnabled: Bool { !targets.isEmpty || !heartbeat.isEmpty }

    /// Whether `name` can be a target's name.
    static func isValidName(_ name: String) -> Bool {
        name.utf8.count <= AlertTarget.maxNameLength && name != AlertTarget.heartbeatName
            && (try? Configuration.App.parseName(.string(name))) != nil
    }

    /// Reads each `[[alert]]`.
    static func readTargets(_ reader: inout SettingReader) -> [AlertTarget] {
        var targets: [AlertTarget] = []
        reader.forEachArrayTable("alert", keys: SectionField.alert.map(\.field.key)) { reader, section in
            let target = reader.read(SectionField.alert, in: section, defaults: AlertTarget())
            if !reader.hasErrors(in: section + ".") {
                for (key, problem) in problems(of: target, among: targets) {
                    reader.report("\(section).\(key)", nil, problem)
                }
            }
            targets.append(target)
        }
        if targets.count > AlertTarget.maxCount {
            let problem = SettingProblem("there are \(targets.count) alerts, but the limit is \(AlertTarget.maxCount)")
            reader.report("alert[\(AlertTarget.maxCount)]", nil, problem)
        }
        return targets
    }
}

extension Configuration {
    /// `[alerts]`, and each `[[alert]]`
    var alerts: AlertSettings {
        get { self[feature: "alerts", default: AlertSettings()] }
        set { self[feature: "alerts", default: AlertSettings()] = newValue }
    }
}

/// Parsing and validation. No message includes a URL or a token.
extension AlertSettings {
    static func parseName(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let name = node.text, isValidName(name) else {
            throw SettingProblem(
                "must be 1 to \(AlertTarget.maxNameLength) small letters, digits and hyphens, such as \"phone\", and "
                    + "not \"\(AlertTarget.heartbeatName)\"")
        }
        return name
    }

    static func parseURL(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard node != SecretMask.node else { throw SecretMask.problem() }
        guard let url = node.text, url.utf8.count <= SettingParser.maxSecretSize, url.isEmpty || URLText.isValid(url)
        else {
            throw SettingProblem(
                "must be a URL of at most \(SettingParser.maxSecretSize >> 10) KB, such as https://ntfy.sh/topic",
                advice: "It can't have spaces. In a password, write / as %2F, ? as %3F and # as %23.")
        }
        return url
    }

    /// Like `Pasted.url`, with the user and the password as an `AlertLogin`.
    static func pastedURL(_ text: String) -> String {
        guard let url = PastedURL(text), let user = url.userInfo else { return Pasted.url(text) }
        let login = Data(PercentDecoded((user.contains(":") ? user : user + ":").utf8).bytes)
        let header = Configuration.HTTPS.encodeHMACKey(Array("Basic \(login.base64EncodedString())".utf8))
        return AlertLogin(url: "\(url.origin)\(url.path)\(url.query)", encodedHeader: header).stored
    }

    static func parseChat(_ node: TOMLNode) throws(SettingProblem) -> String {
        if case .integer(let id) = node { return String(id) }
        guard let chat = node.text, chat.isEmpty || Int64(chat) != nil || isChannel(chat) else {
            throw SettingProblem("must be the number of a chat, such as \"-100123456\", or a channel: \"@name\"")
        }
        return chat
    }

    private static func isChannel(_ text: String) -> Bool {
        text.hasPrefix("@") && text.utf8.count <= 64 && TOMLNode.isBareKey(String(text.dropFirst()))
    }

    /// The problems with combinations of valid fields, each with its key.
    private static func problems(of target: AlertTarget, among others: [AlertTarget]) -> [(String, SettingProblem)] {
        var problems: [(String, SettingProblem)] = []
        let unused = SettingProblem("can't be used with kind = \"\(target.kind.rawValue)\"", advice: "Remove it.")
        if others.contains(where: { $0.name == target.name }) {
            problems.append(("name", SettingProblem("is the name of another alert, too", advice: "Rename one.")))
        }
        guard target.kind == .telegram else {
            if target.url.isEmpty { problems.append(("url", SettingProblem("is missing"))) }
            if !target.chat.isEmpty { problems.append(("chat", unused)) }
            if [.slack, .discord].contains(target.kind), !target.token.isEmpty { problems.append(("token", unused)) }
            if target.kind == .gotify, target.token.isEmpty, !target.url.contains("token=") {
                problems.append(("token", SettingProblem("is missing", advice: "Add the token of an app in Gotify.")))
            }
            if target.kind != .gotify, !target.token.isEmpty, AlertLogin(stored: target.url) != nil {
                let problem = SettingProblem("can't be used with a password in the URL", advice: "Remove one of them.")
                problems.append(("token", problem))
            }
            return problems
        }
        // The token becomes a part of the URL.
        let parts = target.token.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        if parts.count != 2 || !parts.allSatisfy(TOMLNode.isBareKey) {
            problems.append(("token", SettingProblem("must be the bot's token from BotFather, like 123456:ABC-DEF")))
        }
        if target.chat.isEmpty { problems.append(("chat", SettingProblem("is missing", advice: "Add the chat's ID."))) }
        if target.url.contains("?") { problems.append(("url", SettingProblem("can't have a query or a password"))) }
        return problems
    }
}
