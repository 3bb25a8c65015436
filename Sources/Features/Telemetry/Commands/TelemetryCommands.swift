internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools

extension SettingsOptions {
    /// Sends a request, and prints one part of the reply.
    fileprivate func show<Report: Encodable>(
        _ request: TelemetryRequest, _ part: KeyPath<TelemetryRequest.Output, Report?>,
        render: (TelemetryTables, Report) -> String
    ) throws {
        guard let report = try daemon.send(request, timeout: .seconds(15))[keyPath: part] else {
            throw Output.report(ValidationError("the daemon's answer is empty. Try again."))
        }
        try print(report) { render(TelemetryTables(terminal: .detect(descriptor: STDOUT_FILENO)), $0) }
    }
}

struct Vitals: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vitals",
        abstract: "Show each node's lights, temperature, power, memory and card.",
        discussion: """
            A question mark means that the node has no such sensor, is gone, or runs an older version.

            EXAMPLES
              bramble vitals
              bramble vitals --json | jq '.nodes[].temperature_celsius'
            """)

    @OptionGroup var options: SettingsOptions

    func run() throws { try options.show(TelemetryRequest(.vitals), \.vitals) { $0.text($1) } }
}

struct Traffic: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "traffic",
        abstract: "Show the requests, errors and latency of all nodes in the last hour or day.",
        discussion: """
            Each node counts in memory. Another node has a copy, so its part is lost only when both have restarted.

            EXAMPLES
              bramble traffic
              bramble traffic --day --json | jq .total
            """)

    @Flag(name: .long, help: "Show the last day in steps of 15 minutes, instead of the last hour by the minute.")
    var day = false

    @OptionGroup var options: SettingsOptions

    func run() throws {
        try options.show(TelemetryRequest(.traffic, range: day ? .day : .hour), \.traffic) { $0.text($1) }
    }
}

struct Events: ParsableCommand {
    private static let kindNames = ClusterEvent.Kind.allCases.map(\.rawValue).joined(separator: ", ")

    static let configuration = CommandConfiguration(
        commandName: "events",
        abstract: "List what has happened on all nodes: takeovers, releases, changes and faults.",
        discussion: """
            The kinds are \(kindNames).

            EXAMPLES
              bramble events
              bramble events --kind takeover --kind node_gone --hours 24
              bramble events --limit 1000 --json
            """)

    @Option(name: .long, help: .init("The maximum number of events, up to 1000.", valueName: "count"))
    var limit = 50

    @Option(name: .long, help: .init("Only events of this kind. Can be repeated.", valueName: "kind"))
    var kind: [String] = []

    @Option(name: .long, help: .init("Only the events of this many hours.", valueName: "count"))
    var hours: UInt16?

    @OptionGroup var options: SettingsOptions

    func validate() throws {
        guard TelemetryRequest.limits.contains(limit) else { throw ValidationError("--limit must be from 1 to 1000.") }
        guard kind.allSatisfy({ ClusterEvent.Kind(rawValue: $0) != nil }) else {
            throw ValidationError("--kind must be one of these: \(Self.kindNames).")
        }
    }

    func run() throws {
        let kinds = kind.isEmpty ? nil : ClusterEvent.Kind.allCases.filter { kind.contains($0.rawValue) }
        let maxAge = hours.map { UInt32($0) * 3600 }
        try options.show(TelemetryRequest(.events, limit: limit, kinds: kinds, maxAgeSeconds: maxAge), \.events) {
            $0.text($1)
        }
    }
}
