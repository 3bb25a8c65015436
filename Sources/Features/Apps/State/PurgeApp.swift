internal import ControlAPI

/// Removes an app's program, if it has one, and deletes its state folder on all nodes.
struct PurgeApp: ControlOperation {
    static let signature = Signature.flat("purge_app")
    static let endpoints: [Endpoint<ControlReply>] = [
        .action(
            .delete, "/api/apps/{app}/state",
            "Takes an app's program off all nodes, and deletes what it has stored there.")
    ]
    /// How long the daemon waits for the running nodes.
    static let timeout = Duration.seconds(20)

    var app: String

    var permissions: [Permission] {
        [.daemonUser(otherwise: "Nothing was changed. Only root may delete what an app has stored. Use sudo.")]
    }
    var persistence: Persistence { .records }

    func validate() throws(Refusal) { try RequestArgument.check(app: app) }
}
