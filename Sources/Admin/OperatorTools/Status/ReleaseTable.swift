public import ControlAPI
internal import Settings

/// Renders a list of releases for `bramble releases` and `bramble app releases`.
public struct ReleaseTable: Sendable {
    private let releases: [ReleaseStatus]
    private let terminal: TerminalInfo

    /// Creates a table of `releases` that fits `terminal`.
    public init(_ releases: [ReleaseStatus], terminal: TerminalInfo) {
        self.releases = releases
        self.terminal = terminal
    }

    /// The rendered output. Every line ends with a newline.
    public var text: String {
        guard !releases.isEmpty else {
            return "Nobody has published a site in this cluster yet. Each node serves its own site folder.\n"
        }
        var table = TextTable(header: ["  release", "published", "size", "from", "nodes"])
        for release in releases {
            let id = release.release.prefix(8)
            let name = release.number.map { "\($0) (\(id))" } ?? (release.isDraft == true ? "\(id) (draft)" : "\(id)")
            table.add([
                StyledText((release.isCurrent ? "● " : "  ") + name, release.isCurrent ? .success : .plain),
                StyledText(release.time.map(DateText.format) ?? "-"),
                StyledText("\(HumanFormat.count(release.files, "file")), \(HumanFormat.size(release.bytes))"),
                StyledText(TerminalText.escape(release.origin.isEmpty ? "-" : release.origin)),
                StyledText(TerminalText.escape(Self.nodesText(release))),
            ])
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour).map { $0 + "\n" }.joined()
    }

    /// The nodes that store the release, and those that have no disk space for it.
    private static func nodesText(_ release: ReleaseStatus) -> String {
        let outOfSpace = release.nodesWithoutSpace.map { ["no space on " + HumanFormat.list($0)] } ?? []
        let nodes = release.nodes.isEmpty ? [] : [release.nodes.joined(separator: ", ")]
        return (nodes + outOfSpace).isEmpty ? "-" : (nodes + outOfSpace).joined(separator: "; ")
    }
}

extension CoreStatus {
    /// Whether this node and every alive member that reports a release number serve this release of the main site.
    public func isLive(release number: UInt64) -> Bool {
        site.number == number
            && cluster.members.allSatisfy {
                $0.state != .alive || $0.releaseNumber == nil || $0.releaseNumber == number
            }
    }

    /// Returns the names of the members that are dead, have left, or have not reported serving this release.
    public func unconfirmedNodeNames(release number: UInt64) -> [String] {
        cluster.members.filter { $0.state != .alive && $0.state != .suspect || $0.releaseNumber != number }
            .map { TerminalText.escape($0.name) }
    }
}
