internal import NodeCore
internal import Settings

/// The `[update]` section: the daily look for a new system for the cards.
struct UpdateSettings: Hashable, Sendable {
    /// The max size of the URL, in bytes.
    static let maxURLSize = 2 << 10

    /// The URL of `update.json`; empty for none.
    var feedURL = ""
    /// Whether a new version is installed without a command.
    var installs = false
    /// The local time in which such an update may start; nil for any time.
    var window = QuietHours(start: 4 * 60, end: 6 * 60)

    /// Whether an update may start without a command at a local time, which is nil while the clock isn't set.
    func allowsInstall(atMinuteOfDay minute: Int?) -> Bool {
        guard installs, !feedURL.isEmpty else { return false }
        guard let window else { return true }
        return minute.map(window.contains) ?? false
    }
}

extension Configuration {
    /// `[update]`
    var update: UpdateSettings {
        get { self[feature: "update", default: UpdateSettings()] }
        set { self[feature: "update", default: UpdateSettings()] = newValue }
    }
}

/// The rows of the settings table for updates. Each home has its own values, so a linked home can't choose what this
/// one downloads, or make it install without a command.
extension UpdateSettings {
    static let definitions: [SettingDefinition] = [
        SettingDefinition(
            "update.from", \.update.feedURL, .string(UpdateSettings.parseURL), [.reloadable],
            help: "the URL of an `update.json`, where the cluster looks for an [update](update.md) every day",
            comment: "The URL of an update.json. The cluster looks there every day, and tells you about a new version. "
                + "With install = true,\nit installs that version, and starts in the window: two times, or \"always\"."
        )
        .whenRemoved("The cluster no longer looks for updates.")
        .convertingPasted { PastedSettings.convert("from", in: &$0, with: Pasted.url) },
        SettingDefinition(
            "update.install", \.update.installs, .boolean, [.reloadable], validate: { $0.update.validate(&$1) },
            help: "whether the cluster installs a new version by itself. Otherwise it only tells you"
        )
        .whenRemoved("Updates are no longer installed automatically."),
        SettingDefinition(
            "update.window", \.update.window,
            .string(UpdateSettings.parseWindow) { UpdateSettings.format($0) }, [.reloadable],
            help: "when such an update may start, in the Pi's time zone, or `\"always\"`"),
    ].map { $0.onlyForRoot("An update restarts the nodes, so only root may change [update].") }
}

/// Parsing and validation.
extension UpdateSettings {
    static func parseURL(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard case .string(let url) = node, url.utf8.count <= maxURLSize, url.isEmpty || URLText.isValid(url)
        else {
            throw SettingProblem(
                "must be the URL of an update.json, which starts with https:// or http://",
                advice: "It has at most \(maxURLSize >> 10) KB, and no spaces, password or #.")
        }
        return url
    }

    static func parseWindow(_ node: TOMLNode) throws(SettingProblem) -> QuietHours? {
        if case .string("always") = node { return nil }
        guard let window = try? QuietHoursFormat.parse(node) else {
            throw SettingProblem(
                "must be two different times, such as \"04:00-06:00\", or \"always\"",
                advice: "Write each time with four digits, from 00:00 to 23:59.")
        }
        return window
    }

    static func format(_ window: QuietHours?) -> String { window == nil ? "always" : QuietHoursFormat.format(window) }

    /// This is a warning, so that the keys can be set one at a time.
    func validate(_ reader: inout SettingReader) {
        guard installs, feedURL.isEmpty, !reader.hasErrors(in: "update.") else { return }
        let problem = SettingProblem("does nothing without from", advice: "Set that under [update].")
        reader.report("update.install", .boolean(true), problem, severity: .warning)
    }
}
