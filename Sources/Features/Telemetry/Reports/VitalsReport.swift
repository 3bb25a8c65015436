internal import ClusterState
internal import ControlAPI

/// The vitals of all nodes, as returned by `bramble vitals` and `/api/vitals`.
struct VitalsReport: Codable, Hashable, Sendable {
    /// All members, sorted by name.
    var nodes: [NodeVitals]
}

/// The vitals of one node. A measurement that is nil is unknown, which doesn't mean that it is fine.
struct NodeVitals: Codable, Hashable, Sendable {
    /// What a node does in the cluster.
    enum Role: String, CaseIterable, Codable, Sendable {
        /// It holds a floating address.
        case leader
        /// It serves, and could take over.
        case member
        /// An operator has taken it out of service.
        case drained
        /// It runs, but can't serve.
        case notServing = "not_serving"
        /// It has stopped or doesn't answer.
        case gone
    }

    /// The state of a condition that a sensor reports.
    enum Condition: String, CaseIterable, Codable, Sendable {
        /// There is no sensor, or the node hasn't reported.
        case unknown
        /// It hasn't occurred.
        case never
        /// It has occurred since the node started, but is over.
        case earlier
        /// It is present, or was within the last minute.
        case now
    }

    /// The size and the free part of memory or of a disk.
    struct Space: Codable, Hashable, Sendable {
        /// The size in bytes.
        var totalBytes: UInt64
        /// The bytes that are available.
        var freeBytes: UInt64

        enum CodingKeys: String, CodingKey {
            case totalBytes = "total_bytes"
            case freeBytes = "free_bytes"
        }
    }

    /// The node ID: 32 hexadecimal digits.
    var id: String
    /// The node's display name.
    var name: String
    /// The liveness state.
    var state: MemberStatus.State
    /// What the node does in the cluster.
    var role: Role
    /// The node's fraction of new connections, from 0 to 1.
    var share: Double
    /// The node's hardware problems, most harmful first.
    var problems: [HardwareProblemStatus] = []
    /// What the lights show; nil if the node is gone, runs an older version or hasn't reported yet.
    var lights: LightsReport?
    /// The software version.
    var version: String?
    /// The time since the daemon started, in seconds.
    var uptimeSeconds: UInt64?
    /// The processor's temperature in degrees Celsius.
    var temperatureCelsius: Double?
    /// Whether the supply voltage is too low.
    var undervoltage = Condition.unknown
    /// Whether the firmware slows the processor down.
    var throttling = Condition.unknown
    /// The machine's memory.
    var memory: Space?
    /// The disk with the node's data.
    var card: Space?
    /// The number of errors that the file system on that disk has had since it was last repaired.
    var cardErrors: UInt32?

    enum CodingKeys: String, CodingKey {
        case id, name, state, role, share, problems, lights, version, undervoltage, throttling, memory, card
        case uptimeSeconds = "uptime_seconds"
        case temperatureCelsius = "temperature_celsius"
        case cardErrors = "card_errors"
    }
}

/// A hardware problem of a node, with its texts.
struct HardwareProblemStatus: Codable, Hashable, Sendable {
    /// The problem.
    var kind: HardwareProblem
    /// What has happened.
    var text: String
    /// What follows from it, and what to do.
    var advice: String

    /// Describes a problem of the node `name`.
    init(_ kind: HardwareProblem, node name: String) {
        (self.kind, text, advice) = (kind, kind.summary(node: name), kind.advice)
    }
}
