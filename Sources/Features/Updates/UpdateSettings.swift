internal import Alerting
public import NodeCore

extension Configuration {
    /// The `[update]` section: the daily look for a new system for the cards.
    public struct Update: Hashable, Sendable {
        /// The max size of the URL, in bytes.
        public static let maxURLSize = 2 << 10

        /// The URL of `update.json`; empty for none.
        public var feedURL = ""
        /// Whether a new version is installed without a command.
        public var installs = false
        /// The local time in which such an update may start; nil for any time.
        public var window = QuietHours(start: 4 * 60, end: 6 * 60)

        /// Creates the default settings.
        public init() {}

        /// The window as in the configuration file.
        public var windowText: String { Self.format(window) }

        /// Whether an update may start without a command at a local time, which is nil while the clock isn't set.
        public func allowsInstall(atMinuteOfDay minute: Int?) -> Bool {
            guard installs, !feedURL.isEmpty else { return false }
            guard let window else { return true }
            return minute.map(window.contains) ?? false
        }
    }
}

/// Parsing and validation.
extension Configuration.Update {
    static func parseURL(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let url = node.text, url.utf8.count <= maxURLSize, url.isEmpty || AlertTarget.isValidURL(url) else {
            throw SettingProblem(
                "must be the URL of an update.json, which starts with https:// or http://",
                advice: "It has at most \(maxURLSize >> 10) KB, and no spaces, password or #.")
        }
        return url
    }

    static func parseWindow(_ node: TOMLNode) throws(SettingProblem) -> QuietHours? {
        if node.text == "always" { return nil }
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
