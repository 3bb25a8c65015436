internal import Settings

/// The rows of the settings table for alerts.
extension AlertSettings {
    /// `[[alert]]` and `[alerts]`
    static let definitions: [SettingDefinition] = [
        SettingDefinition.entries(
            "alert", \.alerts.targets, fields: SectionField.alert, [.secret, .reloadable, .credential],
            read: { readTargets(&$1) },
            removal: { "The alert \($0) is removed, so it no longer tells you about problems." },
            help: "a service that gets [alerts](alerts.md)",
            comment: "A service that tells you when something fails: \"ntfy\", \"gotify\", \"slack\", \"discord\", "
                + "\"telegram\", \"home-assistant\" or \"json\".\n"
        )
        .onlyForRoot("An alert's url decides who gets its token, so only root may change it.")
        .heldAfterRestore(as: "alerts")
        .convertingPasted {
            PastedSettings.convert("name", in: &$0, with: Pasted.name)
            PastedSettings.convert("url", in: &$0, with: pastedURL)
        },
        SettingDefinition(
            "alerts.delay", \.alertDelay, .duration(from: .seconds(1), to: .seconds(3600)), [.reloadable],
            help: "[how long a failure must last](alerts.md#what-is-reported) until it is reported",
            comment: "How long a failure must last until it is reported."),
        SettingDefinition(
            "alerts.heartbeat", \.alerts.heartbeat,
            .string(AlertSettings.parseURL) { $0.isEmpty ? "" : SecretMask.text }, [.secret, .reloadable],
            help: "a URL that is [requested while all is well](alerts.md#the-heartbeat), at healthchecks.io or Uptime "
                + "Kuma",
            comment: "A URL of healthchecks.io or Uptime Kuma that is requested while all is well, and how often."
        )
        .heldAfterRestore(as: "alerts")
        .whenRemoved("The heartbeat stops, so its service reports an outage.")
        .convertingPasted { PastedSettings.convert("heartbeat", in: &$0, with: pastedURL) },
        SettingDefinition(
            "alerts.heartbeat_interval", \.alerts.heartbeatInterval, .duration(from: .seconds(1), to: .seconds(3600)),
            [.reloadable], help: "how often it is requested"),
    ]
}

extension SectionField<AlertTarget> {
    /// `[[alert]]`
    static let alert: [Self] = [
        Self(
            "name", \.name, .string(AlertSettings.parseName), isRequired: true, example: "\"phone\"",
            help: "what you call it: at most 24 lowercase letters, digits and hyphens"),
        Self(
            "kind", \.kind, .choice, example: "\"ntfy\"",
            help: "the service. `\"json\"` sends to any URL"),
        Self(
            "url", \.url, .string(AlertSettings.parseURL), isSecret: true,
            example: "\"https://ntfy.sh/a-name-that-nobody-guesses\"",
            help: "where the messages go: the topic, the webhook or the server. It is secret, and at most 2 KB"),
        Self(
            "token", \.token, .string(SettingParser.token), isSecret: true,
            help: "the access token, if the service needs one. It is secret, and at most 2 KB"),
        Self("chat", \.chat, .string(AlertSettings.parseChat), help: "the ID of the chat, for Telegram"),
    ]
}
