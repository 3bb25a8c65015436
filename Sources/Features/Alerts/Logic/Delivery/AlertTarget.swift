internal import Wire

/// A service that gets alerts: one `[[alert]]` section.
public struct AlertTarget: Hashable, Sendable, CustomStringConvertible {
    /// The format of the requests.
    public enum Kind: String, CaseIterable, Sendable {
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
    public static let maxCount = 8
    /// The max length of a name, in bytes.
    public static let maxNameLength = 24
    /// The name of the heartbeat in reports and commands. No target may have it.
    public static let heartbeatName = "heartbeat"

    /// What the owner calls the target.
    public var name: String
    /// The format of the requests.
    public var kind: Kind
    /// Where the requests go. It is a secret.
    public var url: String
    /// The access token; empty for none. It is a secret.
    public var token = ""
    /// The ID of the Telegram chat.
    public var chat = ""

    /// Creates a target.
    public init(name: String = "", kind: Kind = .json, url: String = "") {
        (self.name, self.kind, self.url) = (name, kind, url)
    }

    /// A summary without the secrets.
    public var description: String { "\(name): \(kind.rawValue)" }

    /// The root of the target's server, which has no secret.
    public var serverURL: String { (Self.origin(of: url)?.description ?? "https://api.telegram.org") + "/" }

    /// Whether the URL names a host in the local network, which is another machine in each home.
    public var isLocal: Bool {
        guard let host = Self.origin(of: url)?.host else { return false }
        if let address = IPAddress(host) { return !address.isPublic }
        let suffixes = [".local", ".localhost", ".lan", ".home", ".home.arpa", ".internal", ".fritz.box"]
        return !host.contains(".") || suffixes.contains(where: host.hasSuffix)
    }

    /// Whether `text` is an `http` or `https` URL without credentials and fragment, in which nothing needs encoding.
    public static func isValidURL(_ text: String) -> Bool {
        origin(of: text) != nil
            && text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !"\"#<>\\^`{|}".utf8.contains($0) }
    }

    private static func origin(of url: String) -> WebOrigin? {
        WebOrigin(
            url.prefix { $0 != "?" }.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(
                separator: "/"))
    }
}
