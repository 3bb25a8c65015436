public import ControlAPI
internal import Settings

/// Renders the virtual hosts that have their own site, for `bramble sites`.
public struct HostSiteTable: Sendable {
    private let hosts: [HostSiteStatus]
    private let terminal: TerminalInfo

    /// Creates a table of `hosts` that fits `terminal`.
    public init(_ hosts: [HostSiteStatus], terminal: TerminalInfo) { (self.hosts, self.terminal) = (hosts, terminal) }

    /// The rendered output. Every line ends with a newline.
    public var text: String {
        guard !hosts.isEmpty else {
            return "All hosts have the main site. `bramble publish --site HOST FOLDER` gives one a site of its own.\n"
        }
        var table = TextTable(header: ["site", "release", "published", "size", "from", "nodes"])
        for host in hosts {
            let current = host.releases.first(where: \.isCurrent)
            table.add([
                StyledText(TerminalText.escape(host.name)),
                StyledText(
                    current?.number.map { "\($0)" }
                        ?? (host.releases.allSatisfy { $0.isDraft == true } ? "draft" : "on its way")),
                StyledText(current?.time.map(DateText.format) ?? "-"),
                StyledText(
                    current.map { "\(HumanFormat.count($0.files, "file")), \(HumanFormat.size($0.bytes))" } ?? "-"),
                StyledText(current.map { TerminalText.escape($0.origin.isEmpty ? "-" : $0.origin) } ?? "-"),
                StyledText(current.map { TerminalText.escape($0.nodes.joined(separator: ", ")) } ?? "-"),
            ])
        }
        let advice = hosts.flatMap { $0.advice ?? [] }.map { "\n" + TerminalText.escape($0) }
        return (table.lines(width: terminal.width, useColour: terminal.hasColour) + advice).map { $0 + "\n" }.joined()
    }
}
