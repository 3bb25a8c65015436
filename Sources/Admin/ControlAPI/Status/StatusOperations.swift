/// Returns the node's status report.
package struct GetStatus: ControlOperation {
    package typealias Output = StatusReport
    package static let signature = Signature.flat("status", output: ["status"])
    package static let endpoints: [Endpoint<StatusReport>] = [
        .init(
            .get, "/api/status", scope: .read, summary: "Returns this node's status, as `bramble status --json` does.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group, .peers] }
    package var isWatchable: Bool { true }
}

/// Returns the visit statistics of all nodes for the last day.
package struct GetVisits: ControlOperation {
    package typealias Output = VisitReport
    package static let signature = Signature.flat("visits", output: ["visits"])
    package static let endpoints: [Endpoint<VisitReport>] = [
        .init(.get, "/api/visits", scope: .read, summary: "Returns the last day's visits, of all nodes.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Dismisses the current advice with a code.
package struct DismissAdvice: ControlOperation {
    package static let signature = Signature.flat("dismiss")

    /// The condition's code.
    package var name: String

    package init(code: String) { name = code }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }
}

/// Shows dismissed advice again.
package struct UndismissAdvice: ControlOperation {
    package static let signature = Signature.flat("undismiss")

    /// The condition's code.
    package var name: String

    package init(code: String) { name = code }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }
}
