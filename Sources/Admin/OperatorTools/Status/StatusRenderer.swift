internal import Alerting
public import ControlAPI
internal import NodeCore
internal import Registry
internal import Settings

/// Renders a status report for `bramble status`, with the most important line first.
public struct StatusRenderer: Sendable {
    private let report: StatusReport
    private let terminal: TerminalInfo
    /// The features' tables, each as its lines.
    private let featureBlocks: [[String]]
    /// The features' rows among the details, each as its label and its text.
    private let featureRows: [(String, String)]

    private static let rowOrder: ListOrder = [
        "this node", "address", "MAC address", "answering", "name", "router", "pairing", "dashboard", "lights", "site",
        "left out", "http", "services", "cluster key", "node thread", "visitors", "dns", "backup", "*", "dismissed",
        "dropped",
    ]

    /// Creates a renderer whose output fits `terminal`.
    public init(
        _ report: StatusReport, terminal: TerminalInfo, featureBlocks: [[String]] = [],
        featureRows: [(String, String)] = []
    ) {
        self.report = report
        self.featureBlocks = featureBlocks
        self.featureRows = featureRows
        self.terminal = terminal
    }

    /// The rendered output. Every line ends with a newline.
    public var text: String { lines.map { $0 + "\n" }.joined() }

    /// The rendered lines, none wider than the terminal.
    public var lines: [String] {
        var blocks = [headline + problemLines]
        if !report.cluster.members.isEmpty { blocks.append(memberTable) }
        if !report.floating.isEmpty { blocks.append(floatingAddressTable) }
        blocks += featureBlocks
        blocks.append(detailLines)
        return Array(blocks.joined(separator: [""]))
    }

    /// Whether the daemon is blocked at startup and has not loaded its node ID yet.
    private var isStartupBlocked: Bool { report.node.id.isEmpty }

    /// Says which node holds which floating address, and how many nodes are alive.
    private var headline: [String] {
        if isStartupBlocked { return wrapped("this node can't start, so it isn't in a cluster", .error) }
        let alive = report.cluster.members.count { $0.state == .alive }
        let aliveText = "\(HumanFormat.count(alive, "node")) alive"
        guard !report.floating.isEmpty else {
            return wrapped("no floating address \(report.lease == nil ? "set" : "yet"), \(aliveText)", .bold)
        }
        let holders = report.floating.compactMap(\.holderID)
        var parts: [String] = []
        for (index, holder) in holders.enumerated() where holders.firstIndex(of: holder) == index {
            let held = report.floating.filter { $0.holderID == holder }
            parts.append("\(holderLabel(of: holder, held)) has \(HumanFormat.list(held.map(\.address)))")
        }
        let foreignHolders = report.floating.compactMap(\.holderAddress)
        for (index, foreignHolder) in foreignHolders.enumerated()
        where foreignHolders.firstIndex(of: foreignHolder) == index {
            let held = report.floating.filter { $0.holderAddress == foreignHolder }.map(\.address)
            parts.append("the device at \(foreignHolder) has \(HumanFormat.list(held))")
        }
        let unheld = report.floating.filter { !$0.isHeld }.map(\.address)
        if !unheld.isEmpty { parts.append("no node has \(HumanFormat.list(unheld, "or"))") }
        let isHeld = report.floating.contains(where: \.isHeld)
        let title = isHeld ? "leader" : "no leader"
        return wrapped("\(title): \(parts.joined(separator: "; ")), \(aliveText)", isHeld ? .bold : .error)
    }

    /// The name and IP address of the node with the ID `holder`, which holds the floating addresses in `held`.
    private func holderLabel(of holder: String, _ held: [FloatingStatus]) -> String {
        if let member = report.cluster.members.first(where: { $0.id == holder }) {
            // A lone node has no peer from which to learn its own address.
            return member.host.isEmpty ? displayName(of: member) : "\(displayName(of: member)) (\(member.host))"
        }
        return held.compactMap(\.holderName).first ?? String(holder.prefix(8))
    }

    /// The member's name, followed by its ID if the name is ambiguous, so that users can refer to it.
    private func displayName(of member: MemberStatus) -> String {
        NodeLookup.Candidate(member).displayName(among: report.cluster.members.map(NodeLookup.Candidate.init))
    }

    private var problemLines: [String] {
        report.problemList.flatMap { condition in
            let (mark, style): (String, StyledText.Style) =
                switch condition.severity {
                case .outage: ("✗", .error)
                case .risk: ("!", .warning)
                case .advice: ("i", .bold)
                }
            let age = condition.sinceSeconds < 10 ? "" : " (\(HumanFormat.duration(seconds: condition.sinceSeconds)))"
            var rest = [condition.details, "\(condition.fix.label): \(condition.fix.command)"]
            if condition.severity == .advice {
                rest.append("To hide this: sudo bramble dismiss \(condition.code.rawValue)")
            }
            return wrapped("\(mark) \(condition.title)\(age)", style)
                + rest.filter { !$0.isEmpty }.flatMap { text in
                    LineWrap.lines(of: TerminalText.escape(text), width: terminal.width - 2, indent: 0).map {
                        "  " + $0
                    }
                }
        }
    }

    private var memberTable: [String] {
        var table = TextTable(header: ["  node", "address", "state", "for", "site", "release"])
        let members = report.cluster.members.sorted {
            $0.name == $1.name ? $0.id < $1.id : NameOrder.isBefore($0.name, $1.name)
        }
        for member in members { table.add(row(member)) }
        return table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    private func row(_ member: MemberStatus) -> [StyledText] {
        let style = member.style
        let holdsAddress = report.floating.contains { $0.holderID == member.id }
        return [
            StyledText("● \(displayName(of: member))\(member.isSelf ? " (this node)" : "")", style),
            StyledText(member.host),
            StyledText(member.isDraining && member.state == .alive ? "draining" : member.state.rawValue, style),
            StyledText(HumanFormat.duration(seconds: member.sinceSeconds)),
            StyledText(
                member.state == .alive
                    ? Self.role(of: member, holdsAddress: holdsAddress) : member.isDraining ? "out of service" : "-"),
            StyledText(Self.releaseLabel(member.release, member.releaseNumber) ?? "-"),
        ]
    }

    /// Formats a release as its number, if it was published, and the prefix of its ID.
    private static func releaseLabel(_ id: String?, _ number: UInt64?) -> String? {
        id.map { id in number.map { "\($0) (\(id.prefix(8)))" } ?? String(id.prefix(8)) }
    }

    private static func role(of member: MemberStatus, holdsAddress: Bool) -> String {
        if holdsAddress { return "leader" }
        return member.isDraining ? "out of service" : member.isServing ? "serving" : "not serving"
    }

    private var floatingAddressTable: [String] {
        var table = TextTable(header: [
            "  floating address", "here", "leader", "priority", "interval", "last change here",
        ])
        for address in report.floating {
            let style: StyledText.Style =
                !address.isHeld ? .error : (address.state == .initialize ? .warning : .success)
            table.add([
                StyledText("● \(address.address)", style), StyledText(address.state.rawValue),
                StyledText(holderName(of: address)),
                StyledText("\(address.priority)"), StyledText("\(address.intervalMilliseconds) ms"),
                StyledText(address.transitions.last.map(Self.describe) ?? "-"),
            ])
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    private func holderName(of address: FloatingStatus) -> String {
        if let member = report.cluster.members.first(where: { $0.id == address.holderID }) {
            return displayName(of: member)
        }
        return address.holderName ?? address.holderID.map { String($0.prefix(8)) } ?? address.holderAddress ?? "none"
    }

    private static func describe(_ transition: FloatingStatus.Transition) -> String {
        "\(HumanFormat.duration(seconds: transition.agoSeconds)) ago: \(transition.reason)"
    }

    /// The label and value rows about this node, below the tables.
    private var detailLines: [String] {
        let node = report.node
        let summary = "\(node.short), bramble \(node.version), up \(HumanFormat.duration(seconds: node.uptimeSeconds))"
        var rows = [
            ("this node", "\(node.name), " + (isStartupBlocked ? "bramble \(node.version)" : summary)),
            ("lights", lightsText), ("site", siteText),
            (
                "http",
                "port \(report.http.port), \(HumanFormat.count(report.http.requests, "request")), "
                    + HumanFormat.count(report.http.openConnections, "open connection")
            ),
            (
                "cluster key",
                report.cluster.keys?.text ?? report.cluster.keyFingerprint
                    ?? "none: this node can't talk to other nodes"
            ),
            ("node thread", report.realTime ? "real-time priority" : "normal priority"),
        ]
        if let dashboard = report.dashboard { rows.append(("dashboard", dashboard.url)) }
        if let pairing = report.pairing?.text { rows.append(("pairing", pairing)) }
        if let sharing = report.sharing { rows.append(("answering", sharing.text)) }
        if let lease = report.lease {
            let mac = "\(lease.hardwareAddress), to reserve the address in your router"
            rows += [("address", lease.text), ("MAC address", mac)]
        }
        if let services = report.services {
            let descriptions = services.map { service in
                "port \(service.port) on \(service.nodes.isEmpty ? "no node" : HumanFormat.list(service.nodes))"
            }
            rows.append(("services", descriptions.joined(separator: "; ")))
        }
        if let skippedFiles = report.site.skippedFiles?.text { rows.append(("left out", skippedFiles)) }
        rows += featureRows
        let dismissed = Set((report.conditions ?? []).filter(\.isDismissed).map(\.code.rawValue)).sorted()
        if !dismissed.isEmpty { rows.append(("dismissed", dismissed.joined(separator: ", "))) }
        if report.drops.total > 0 { rows.append(("dropped", droppedDatagramsText)) }
        return Self.rowOrder.sorted(rows, by: \.0).flatMap { label, text in
            wrapped("\(label)\(String(repeating: " ", count: 13 - label.count))\(text)", .plain, indent: 13)
        }
    }

    /// What the status LEDs show, and the quiet hours during which they are off.
    private var lightsText: String {
        let signal = report.node.signal.split(separator: "_").joined(separator: " ")
        let text = "\(signal) (\(report.lights.problem ?? report.lights.output))"
        // Show the node's local time, in case the user forgot to set the time zone.
        let clock = report.lights.clock.map { " (it's \($0) now)" } ?? ""
        if let end = report.lights.quietUntil { return "\(text), off during quiet hours until \(end)\(clock)" }
        if report.lights.isWaitingForClock == true {
            return "\(text); quiet hours start once this machine gets the time from the network"
        }
        return report.lights.quiet.map { "\(text); quiet hours \($0)\(clock)" } ?? text
    }

    private var siteText: String {
        guard let release = report.site.release else { return "none" }
        var text = "release \(Self.releaseLabel(release, report.site.number) ?? ""), "
        text += HumanFormat.count(report.site.files, "file")
        text += ", \(HumanFormat.size(report.site.bytes))"
        if let seconds = report.site.activatedSecondsAgo {
            text += ", served for \(HumanFormat.duration(seconds: seconds))"
        }
        return text
    }

    private var droppedDatagramsText: String {
        let reasons = report.drops.reasons.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        let list = reasons.map { "\($0.key.split(separator: "_").joined(separator: " ")) \($0.value)" }
        return "\(HumanFormat.count(report.drops.total, "datagram")): \(list.joined(separator: ", "))"
    }

    private func wrapped(_ text: String, _ style: StyledText.Style, indent: Int = 2) -> [String] {
        LineWrap.lines(of: TerminalText.escape(text), width: terminal.width, indent: indent).map {
            StyledText($0, style).rendered(useColour: terminal.hasColour)
        }
    }
}

extension MemberStatus {
    /// The colour for the member's state.
    var style: StyledText.Style {
        switch state {
        case .alive: isServing && !isDraining ? .success : .warning
        case .suspect: .warning
        case .dead: .error
        case .left: .faint
        }
    }
}
