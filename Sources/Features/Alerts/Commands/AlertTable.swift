internal import OperatorTools
internal import Settings

/// Renders the targets of alerts, for `bramble alert list` and `bramble alert test`.
enum AlertTable {
    private static let elsewhere = "It is in the network of another home, and only that one sends to it."

    /// Returns the list. Every line ends with a newline.
    static func text(of targets: [AlertTargetStatus], terminal: TerminalInfo) -> String {
        guard !targets.isEmpty else {
            return "Nobody is told when something fails. `bramble alert add phone --kind ntfy` changes that.\n"
        }
        var table = TextTable(header: ["name", "kind", "state"])
        for target in targets {
            let state = target.isElsewhere == true ? "in another home" : target.problem == nil ? "ok" : "failing"
            table.add([target.name, target.kind, state].map { StyledText(TerminalText.escape($0)) })
        }
        let problems = targets.compactMap { target in
            target.problem.map { TerminalText.escape("\(target.name): \($0)") }
        }
        return (table.lines(width: terminal.width, useColour: terminal.hasColour) + problems).map { $0 + "\n" }.joined()
    }

    /// Returns a line for each result of a test.
    static func text(ofTest results: [AlertTargetStatus]) -> String {
        results.map { result in
            let outcome =
                result.isElsewhere == true
                ? "Not tested. \(elsewhere)"
                : result.problem.map { "The test failed. \($0)" } ?? "The test was delivered."
            return TerminalText.escape("\(result.name): \(outcome)") + "\n"
        }.joined()
    }

    /// Returns a sentence that names the targets whose test has failed; nil if there are none.
    static func failure(in results: [AlertTargetStatus]) -> String? {
        let names = results.filter { $0.problem != nil }.map(\.name)
        return names.isEmpty ? nil : "The test hasn't arrived at \(HumanFormat.list(names))."
    }
}
