internal import ControlAPI
internal import Wire

/// What a git host needs for a source's webhook. It contains the secret.
struct WebhookReport: Codable, Hashable, Sendable {
    /// The source's name.
    let source: String
    /// The path, which works at every address of the cluster and of its linked homes.
    let path: String
    /// The path at a public name of the cluster if it has one, and else at its local address.
    let url: String
    /// The secret; nil if the source has no webhook.
    let secret: String?

    /// Creates a report. `baseURL` has no final slash.
    init(source: String, baseURL: String, secret: String?) {
        let path = SourceStatus.webhookPath(of: source)
        (self.source, self.path, url, self.secret) = (source, path, baseURL + path, secret)
    }

    /// The request that gives the source a new random secret.
    var renewal: SettingsRequest {
        let digits = (0..<20).map { _ in UInt8.random(in: .min ... .max).hexadecimal }.joined()
        return .set(path: settingPath, value: "\"\(digits)\"")
    }

    /// The request that removes the secret, and with it the webhook.
    var removal: SettingsRequest { .unset(path: settingPath) }

    private var settingPath: String { "source.\(source).webhook_secret" }
}
