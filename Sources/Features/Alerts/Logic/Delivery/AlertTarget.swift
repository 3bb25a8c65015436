internal import Settings
internal import Wire

/// A service that gets alerts: one `[[alert]]` section.
struct AlertTarget: NamedEntry {
    /// The format of the requests.
    enum Kind: String, CaseIterable, Sendable {
        /// A topic of an ntfy server.
        case ntfy
        /// A Gotify server.
        case gotify
        /// An incoming webhook of Slack.
        case slack
        /// A webhook of Discord.
        case discord
        /// A chat of a Telegram bot.
        case telegram
        /// An action or a webhook of Home Assistant.
        case homeAssistant = "home-assistant"
        /// Any URL, which gets Bramble's own JSON.
        case json
    }

    /// The max number of targets.
    static let maxCount = 8
    /// The max length of a name, in bytes.
    static let maxNameLength = 24
    /// The name of the heartbeat in reports and commands. No target may have it.
    static let heartbeatName = "heartbeat"

    /// What the owner calls the target.
    var name = ""
    /// The format of the requests.
    var kind = Kind.json
    /// Where the requests go. It is a secret.
    var url = ""
    /// The access token; empty for none. It is a secret.
    var token = ""
    /// The ID of the Telegram chat.
    var chat = ""

    /// A summary without the secrets.
    var description: String { "\(name): \(kind.rawValue)" }

    /// The root of the target's server, which has no secret.
    var serverURL: String { (URLText.origin(of: url)?.description ?? "https://api.telegram.org") + "/" }

    /// Whether the URL names a host in the local network, which is another machine in each home.
    var isLocal: Bool { URLText.isLocal(url) }
}
