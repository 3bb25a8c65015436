internal import ControlAPI
internal import Settings

/// The apps and their copies, as people read them.
struct AppTable {
    let apps: [AppStatus]
    let shape: TerminalShape

    var lines: [String] {
        // What is behind the others is left out first on a narrow terminal.
        var table = TextTable(
            header: ["  app", "node", "state", "for", "running", "last hour", "failed", "answers in", "sent", "at"])
        for app in apps {
            let title = StyledText("  " + VisibleText.of(app.name))
            let copies = app.copies.filter { !$0.node.isEmpty }
            if copies.isEmpty { table.add([title] + ["-", "not checked yet"].map { StyledText($0) }) }
            for (index, copy) in copies.enumerated() {
                let place = index == 0 ? VisibleText.of(app.places.joined(separator: ", ")) : ""
                table.add([index == 0 ? title : StyledText("")] + cells(copy, of: app) + [StyledText(place)])
            }
            if let hour = app.hour, app.copies.count > 1 || hour.turnedAway > 0 {
                table.add(
                    ["", "all", "", ""].map { StyledText($0) } + cells(app.copies.reduce(0) { $0 + $1.underWay }, hour))
            }
        }
        return table.lines(width: shape.width, inColour: shape.hasColour) + apps.flatMap(notes)
    }

    private func cells(_ copy: AppStatus.Copy, of app: AppStatus) -> [StyledText] {
        let style: StyledText.Style = copy.state == .up ? .good : copy.state == .down ? .bad : .caution
        return [
            StyledText(VisibleText.of(copy.name)), StyledText(Self.state(copy, of: app), style),
            StyledText(PlainNumbers.duration(seconds: copy.sinceSeconds)),
        ] + cells(copy.underWay, copy.hour ?? AppNumbers())
    }

    private func cells(_ underWay: Int, _ hour: AppNumbers) -> [StyledText] {
        ["\(underWay)", "\(hour.requests)", "\(hour.noticed)", Self.times(hour), PlainNumbers.size(hour.sentBytes)]
            .map { StyledText($0) }
    }

    /// `up`, `up, release 4f894497`, or what is wrong.
    static func state(_ copy: AppStatus.Copy, of app: AppStatus) -> String {
        if let wanted = app.release, copy.absent == nil, !copy.node.isEmpty, copy.release != wanted,
            copy.refusedRelease != wanted
        {
            return "\(copy.state.rawValue), changing to release \(VisibleText.of(wanted))"
        }
        if let problem = copy.problem { return "down: \(VisibleText.of(problem))" }
        return copy.state.rawValue + (copy.release.map { ", release \(VisibleText.of($0))" } ?? "")
    }

    /// What has no place in the table.
    private func notes(_ app: AppStatus) -> [String] {
        let name = VisibleText.of(app.name)
        let backups = app.copies.filter(\.node.isEmpty).map { backup in
            let state = backup.problem.map { "is down: \(VisibleText.of($0))" } ?? "answers if no node can"
            let requests = backup.hour.map { $0.requests > 0 ? ", \($0.requests) requests in the last hour" : "" } ?? ""
            return "  \(name): \(VisibleText.of(backup.name)) \(state)\(requests)"
        }
        guard let waiting = app.waiting, waiting > 0 else { return backups }
        return backups + [
            "  \(name): \(PlainNumbers.count(waiting, "request")) in the queue: no copy has room for more"
        ]
    }

    /// `12 ms, 95 %: 80 ms`
    private static func times(_ hour: AppNumbers) -> String {
        guard let median = hour.medianMilliseconds, let most = hour.p95Milliseconds else { return "-" }
        return "\(time(median)), 95 %: \(time(most))"
    }

    static func time(_ milliseconds: Double) -> String {
        switch milliseconds {
        case ..<1: "<1 ms"
        case ..<1000: "\(Int(milliseconds.rounded(.up))) ms"
        default: "\((milliseconds / 100).rounded() / 10) s"
        }
    }
}
