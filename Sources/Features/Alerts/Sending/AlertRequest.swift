internal import Alerting
internal import FoundationEssentials
internal import Outside

/// Builds the HTTP request that gives a message to a target, in that service's format.
///
/// Names in a message are untrusted. They never go into a header, and are escaped wherever a service has markup.
enum AlertRequest {
    /// The max size of a message's text. Discord takes 2,000 characters with the title; ntfy and Telegram take 4,095.
    private static let maxTextSize = 3500
    private static let discordLimit = 2000
    /// An invisible character that keeps a service from recognizing the syntax that it interrupts.
    private static let wordJoiner = "\u{2060}"

    static func make(_ message: AlertMessage, for target: AlertTarget) -> OutsideHTTPRequest {
        let bearer = target.token.isEmpty ? [:] : ["Authorization": "Bearer \(target.token)"]
        let (title, text) = (message.title, message.body(maxBytes: maxTextSize))
        switch target.kind {
        case .ntfy:
            let tag = message.isUrgent ? "warning" : "white_check_mark"
            let query = URLEncoding.query([("title", title), ("priority", message.isUrgent ? "4" : "3"), ("tags", tag)])
            let url = target.url + (target.url.contains("?") ? "&" + query.dropFirst() : query)
            let headers = bearer.merging(["Content-Type": "text/plain; charset=utf-8"]) { first, _ in first }
            return OutsideHTTPRequest(method: "POST", url: url, headers: headers, body: Array(text.utf8))
        case .gotify:
            let base = URLEncoding.base(target.url)
            let url = base.contains("?") || base.hasSuffix("/message") ? base : base + "/message"
            let headers = target.token.isEmpty ? [:] : ["X-Gotify-Key": target.token]
            return post(TitledText(title: title, message: text, priority: message.isUrgent ? 8 : 4), to: url, headers)
        case .slack:
            return post(Slack(text: chatText(message, maxBytes: maxTextSize, escape: escapeEntities)), to: target.url)
        case .discord:
            return post(
                Discord(content: chatText(message, maxBytes: discordLimit, escape: escapeMarkdown)), to: target.url)
        case .telegram:
            let server = target.url.isEmpty ? "https://api.telegram.org" : URLEncoding.base(target.url)
            let body = Telegram(
                chat: target.chat, text: chatText(message, maxBytes: maxTextSize, escape: withoutMentions))
            return post(body, to: "\(server)/bot\(target.token)/sendMessage")
        case .homeAssistant:
            // Some actions render their text as a template.
            let escape = { (text: String) in replace(["{": "{" + wordJoiner], in: text) }
            let body = TitledText(title: escape(title), message: message.body(maxBytes: maxTextSize, escape: escape))
            return post(body, to: target.url, bearer)
        case .json:
            let alerts = message.alerts.map {
                Generic.Item(kind: $0.subject.kind.rawValue, state: $0.change.rawValue, name: $0.name, text: $0.text)
            }
            let body = Generic(title: title, message: text, home: message.home, test: alerts.isEmpty, alerts: alerts)
            return post(body, to: target.url, bearer)
        }
    }

    /// The text for a service without titles. The title of a single alert would repeat its text.
    private static func chatText(_ message: AlertMessage, maxBytes: Int, escape: (String) -> String) -> String {
        let heading = escape(message.alerts.count > 1 ? message.title + "\n" : message.sender + ": ")
        return heading + message.body(maxBytes: maxBytes - heading.utf8.count, escape: escape)
    }

    private static func withoutMentions(_ text: String) -> String { replace(["@": "@" + wordJoiner], in: text) }

    private static func escapeEntities(_ text: String) -> String {
        replace(["&": "&amp;", "<": "&lt;", ">": "&gt;"], in: withoutMentions(text))
    }

    private static func escapeMarkdown(_ text: String) -> String {
        let escapes = "\\*_~`|<>[]#-:".unicodeScalars.map { ($0, "\\" + String($0)) }
        return replace(Dictionary(uniqueKeysWithValues: escapes), in: withoutMentions(text))
    }

    /// Works on code points, because a combining mark would hide the syntax from a comparison of characters.
    private static func replace(_ replacements: [Unicode.Scalar: String], in text: String) -> String {
        text.unicodeScalars.map { replacements[$0] ?? String($0) }.joined()
    }

    private static func post(_ body: some Encodable, to url: String, _ headers: [String: String] = [:])
        -> OutsideHTTPRequest
    {
        OutsideHTTPRequest(
            method: "POST", url: url,
            headers: headers.merging(["Content-Type": "application/json"]) { first, _ in first },
            body: (try? JSONEncoder().encode(body)).map { Array($0) })
    }
}

/// The body for Gotify and Home Assistant.
private struct TitledText: Encodable {
    let title: String
    let message: String
    var priority: Int?
}

private struct Slack: Encodable {
    let text: String
    let hasMarkup = false
    let previewsLinks = false

    enum CodingKeys: String, CodingKey {
        case text
        case hasMarkup = "mrkdwn"
        case previewsLinks = "unfurl_links"
    }
}

private struct Discord: Encodable {
    let content: String
    let allowedMentions: [String: [String]] = ["parse": []]
    /// `SUPPRESS_EMBEDS`
    let flags = 4

    enum CodingKeys: String, CodingKey {
        case content, flags
        case allowedMentions = "allowed_mentions"
    }
}

/// Without a `parse_mode`, Telegram has no markup.
private struct Telegram: Encodable {
    let chat: String
    let text: String
    let previews = ["is_disabled": true]

    enum CodingKeys: String, CodingKey {
        case text
        case chat = "chat_id"
        case previews = "link_preview_options"
    }
}

/// Bramble's own format, which `docs/reference/alerts.md` describes.
private struct Generic: Encodable {
    struct Item: Encodable {
        let kind: String
        let state: String
        let name: String
        let text: String
    }

    let title: String
    let message: String
    let home: String?
    let test: Bool
    let alerts: [Item]
}
