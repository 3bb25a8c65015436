public import ClusterState

/// The vitals of all nodes, as returned by `bramble vitals` and `/api/vitals`.
public struct VitalsReport: Codable, Hashable, Sendable {
    /// All members, sorted by name.
    public var nodes: [NodeVitals]

    /// Creates a report.
    public init(nodes: [NodeVitals]) { self.nodes = nodes }
}

/// The vitals of one node. A measurement that is nil is unknown, which doesn't mean that it is fine.
public struct NodeVitals: Codable, Hashable, Sendable {
    /// What a node does in the cluster.
    public enum Role: String, CaseIterable, Codable, Sendable {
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
    public enum Condition: String, CaseIterable, Codable, Sendable {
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
    public struct Space: Codable, Hashable, Sendable {
        /// The size in bytes.
        public var totalBytes: UInt64
        /// The bytes that are available.
        public var freeBytes: UInt64

        /// Creates a value.
        public init(totalBytes: UInt64, freeBytes: UInt64) {
            (self.totalBytes, self.freeBytes) = (totalBytes, freeBytes)
        }

        enum CodingKeys: String, CodingKey {
            case totalBytes = "total_bytes"
            case freeBytes = "free_bytes"
        }
    }

    /// The node ID: 32 hexadecimal digits.
    public var id: String
    /// The node's display name.
    public var name: String
    /// The liveness state.
    public var state: MemberStatus.State
    /// What the node does in the cluster.
    public var role: Role
    /// The node's fraction of new connections, from 0 to 1.
    public var share: Double
    /// The node's hardware problems, most harmful first.
    public var problems: [HardwareProblemStatus] = []
    /// What the lights show; nil if the node is gone, runs an older version or hasn't reported yet.
    public var lights: LightsReport?
    /// The software version.
    public var version: String?
    /// The time since the daemon started, in seconds.
    public var uptimeSeconds: UInt64?
    /// The processor's temperature in degrees Celsius.
    public var temperatureCelsius: Double?
    /// Whether the supply voltage is too low.
    public var undervoltage = Condition.unknown
    /// Whether the firmware slows the processor down.
    public var throttling = Condition.unknown
    /// The machine's memory.
    public var memory: Space?
    /// The disk with the node's data.
    public var card: Space?
    /// The number of errors that the file system on that disk has had since it was last repaired.
    public var cardErrors: UInt32?

    /// Creates the vitals of a node without measurements.
    public init(id: String, name: String, state: MemberStatus.State, role: Role, share: Double) {
        (self.id, self.name, self.state, self.role, self.share) = (id, name, state, role, share)
    }

    enum CodingKeys: String, CodingKey {
        case id, name, state, role, share, problems, lights, version, undervoltage, throttling, memory, card
        case uptimeSeconds = "uptime_seconds"
        case temperatureCelsius = "temperature_celsius"
        case cardErrors = "card_errors"
    }
}

/// A hardware problem of a node, with its texts.
public struct HardwareProblemStatus: Codable, Hashable, Sendable {
    /// The problem.
    public var kind: HardwareProblem
    /// What has happened.
    public var text: String
    /// What follows from it, and what to do.
    public var advice: String

    /// Describes a problem of the node `name`.
    public init(_ kind: HardwareProblem, node name: String) {
        (self.kind, text, advice) = (kind, kind.summary(node: name), kind.advice)
    }
}
