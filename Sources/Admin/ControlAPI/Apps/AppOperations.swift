/// Stops sending requests to one app on a node, as long as another node can serve the app.
package struct DrainApp: ControlOperation {
    package static let signature = Signature.flat("drain_app")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(
            .post, "/api/apps/{app}/drain", "Stops sending requests to an app on one node.",
            query: [.init("node", .string, "A node's name or ID. Default: the node that answers.")])
    ]

    package var app: String
    /// The node's ID, the first digits of that, or its name; nil for the receiver.
    package var node: String?

    package init(app: String, node: String? = nil) { (self.app, self.node) = (app, node) }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }

    package func validate() throws(Refusal) {
        try RequestArgument.check(app: app)
        try RequestArgument.check(node: node)
    }
}

/// Resumes sending requests to a drained app.
package struct ResumeApp: ControlOperation {
    package static let signature = Signature.flat("resume_app")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(
            .post, "/api/apps/{app}/resume", "Sends requests to a drained app again.",
            query: [.init("node", .string, "A node's name or ID. Default: the node that answers.")])
    ]

    package var app: String
    /// The node's ID, the first digits of that, or its name; nil for the receiver.
    package var node: String?

    package init(app: String, node: String? = nil) { (self.app, self.node) = (app, node) }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }

    package func validate() throws(Refusal) {
        try RequestArgument.check(app: app)
        try RequestArgument.check(node: node)
    }
}
