internal import Alerting

/// The rows of the settings table for alerts.
extension SettingDefinition {
    /// `[[alert]]` and `[alerts]`
    static let alerts: [Self] = [
        Self(
            "alert", .sections("[[alert]]", SectionField.alert, defaults: AlertTarget()),
            [.secret, .reloadable, .credential], read: { $0.readAlertTargets(&$1) },
            format: { TOMLNode.list($0.alerts.targets) }, copy: { $0.alerts.targets = $1.alerts.targets },
            help: "a service that gets [alerts](alerts.md)",
            comment: "A service that tells you when something fails: \"ntfy\", \"gotify\", \"slack\", \"discord\", "
                + "\"telegram\", \"home-assistant\" or \"json\".\n"
        ).onlyForRoot("An alert's url decides who gets its token, so only root may change it."),
        Self(
            "alerts.delay", \.alerts.delay, .duration(from: .seconds(1), to: .seconds(3600)), [.reloadable],
            help: "[how long a failure must last](alerts.md#what-is-reported) until it is reported",
            comment: "How long a failure must last until it is reported."),
        Self(
            "alerts.heartbeat", \.alerts.heartbeat,
            .string(Configuration.Alerts.parseURL) { $0.isEmpty ? "" : SecretMask.text }, [.secret, .reloadable],
            help: "a URL that is [requested while all is well](alerts.md#the-heartbeat), at healthchecks.io or Uptime "
                + "Kuma",
            comment: "A URL of healthchecks.io or Uptime Kuma that is requested while all is well, and how often."),
        Self(
            "alerts.heartbeat_interval", \.alerts.heartbeatInterval, .duration(from: .seconds(1), to: .seconds(3600)),
            [.reloadable], help: "how often it is requested"),
    ]
}

extension SectionField<AlertTarget> {
    /// `[[alert]]`
    static let alert: [Self] = [
        Self(
            "name", \.name, .string(Configuration.Alerts.parseName), isRequired: true, example: "\"phone\"",
            help: "what you call it: at most 24 lowercase letters, digits and hyphens"),
        Self(
            "kind", \.kind, .choice, example: "\"ntfy\"",
            help: "the service. `\"json\"` sends to any URL"),
        Self(
            "url", \.url, .string(Configuration.Alerts.parseURL), isSecret: true,
            example: "\"https://ntfy.sh/a-name-that-nobody-guesses\"",
            help: "where the messages go: the topic, the webhook or the server. It is secret, and at most 2 KB"),
        Self(
            "token", \.token, .string(Configuration.Alerts.parseToken), isSecret: true,
            help: "the access token, if the service needs one. It is secret, and at most 2 KB"),
        Self("chat", \.chat, .string(Configuration.Alerts.parseChat), help: "the ID of the chat, for Telegram"),
    ]
}
