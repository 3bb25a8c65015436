internal import Settings

/// A tunnel, and its connector on each node.
package struct TunnelStatus: Codable, Hashable, Sendable {
    /// The connector on one node.
    struct Connector: Codable, Hashable, Sendable {
        /// What a connector does.
        enum State: String, CaseIterable, Codable, Sendable {
            /// It is ready for visitors. For a `command`, that means that it has run for three seconds.
            case connected
            /// It runs, but isn't ready.
            case connecting
            /// It finishes its requests.
            case stopping
            /// It doesn't run, because the node can't serve or is out of service.
            case stopped
            /// It has exited, and starts again after a backoff.
            case failed
            /// The node lacks its program.
            case noProgram = "no_program"
            /// systemd hasn't started its unit.
            case noUnit = "no_unit"
            /// The node can't listen on the tunnel's port.
            case portInUse = "port_in_use"
            /// The node reports nothing about this tunnel: it has an older version, or its own settings.
            case absent
        }

        /// Where a node is in changing to new settings or a new program.
        enum Update: String, CaseIterable, Codable, Sendable {
            /// The node waits for its turn.
            case waiting
            /// The new connector isn't ready yet.
            case inProgress = "in_progress"
            /// The new program can't be installed.
            case failed
        }

        /// The node's ID.
        var node: String
        /// The node's name.
        var name: String
        /// What the connector does.
        var state: State
        /// The progress of a change; nil if none is due.
        var update: Update?
        /// Whether the connector should be ready, and hasn't been for ten seconds.
        var needsAttention = false

        enum CodingKeys: String, CodingKey {
            case node, name, state, update
            case needsAttention = "needs_attention"
        }
    }

    /// The tunnel's name.
    package var name: String
    /// `cloudflare` or `command`.
    var kind: String
    /// The port on `localhost` to which the connector sends visitors.
    var port: UInt16
    /// The first digits of the ID of its program's release; nil if it has no program.
    var program: String?
    /// The connectors of the nodes that are alive, sorted by name.
    var connectors: [Connector]

    /// Whether the connector is cloudflared.
    var isCloudflare: Bool { kind == TunnelSettings.Kind.cloudflare.rawValue }

    /// The URL to which the connector must send visitors.
    var service: String { "http://localhost:\(port)" }

    /// Whether the connector is ready on any node.
    package var isConnected: Bool { connectors.contains { $0.state == .connected } }
}
