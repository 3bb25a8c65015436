internal import Alerting

/// The systems on the cluster's cards, and the running or latest update. It has no URL and no other secret.
struct UpdateStatus: Codable, Hashable, Sendable {
    /// What the cluster is doing.
    enum State: String, ExtensibleEnum {
        /// There has been no update.
        case idle
        /// This node downloads or verifies the bundle.
        case downloading
        /// The nodes update, one after the other.
        case running
        /// The rollout waits for the owner, because the next node is the last healthy one.
        case asking
        /// All nodes that are on have the version. The others catch up when they are back.
        case done
        /// The download or a node has failed, and the rollout has stopped.
        case failed
        /// The owner has stopped the rollout.
        case cancelled
        /// A state that only a later version knows.
        case unknown

        /// Whether the update has yet to end.
        var isActive: Bool { [.downloading, .running, .asking, .unknown].contains(self) }

        /// Stands for any other text, because two versions run side by side during an update.
        static let fallback = unknown
    }

    /// What one node is doing. The steps of an update are in their order.
    enum Phase: String, ExtensibleEnum {
        /// It has no part in an update now.
        case idle
        /// It has no slots: it was installed from the package, or its card is from before there were updates.
        case unsupported
        /// It doesn't answer, and catches up when it is back.
        case off
        /// It waits for its turn.
        case waiting
        /// It gets the bundle from another node.
        case fetching
        /// It finishes its requests.
        case draining
        /// It writes the other slot.
        case installing
        /// It restarts into the other slot.
        case restarting
        /// It runs the new system without visitors, while the other nodes compare its answers with their own.
        case checking
        /// It has visitors again, and the slot isn't confirmed yet.
        case trial
        /// It has confirmed the slot.
        case done
        /// It restarts into the system that it had before.
        case reverting
        /// The update has failed here, and it runs the system that it had before.
        case failed
        /// A phase that only a later version knows.
        case unknown

        /// Stands for any other text, because two versions run side by side during an update.
        static let fallback = unknown
    }

    /// One member of the cluster.
    struct Node: Codable, Hashable, Sendable {
        /// The node's ID, as in `NodeStatus.id`.
        var id: String
        /// The node's name.
        var name: String
        /// What it is doing.
        var phase: Phase
        /// The version of the running system; nil if it has no slots or hasn't said.
        var version: String?
        /// The version in the other slot, which a rollback would start; nil if there is none.
        var other: String?
        /// How far `fetching` or `installing` is, from 0 to 100.
        var percent: Int?
        /// Why it waits or has failed, in full sentences.
        var detail: String?
    }

    /// The progress of a download.
    struct Download: Codable, Hashable, Sendable {
        /// The bytes so far.
        var bytes: UInt64
        /// The bundle's size; nil if the server doesn't say.
        var total: UInt64?
    }

    /// A version that no node installs.
    struct Blocked: Codable, Hashable, Sendable {
        /// The version.
        var version: String
        /// Why it is blocked, in full sentences.
        var reason: String
    }

    /// What the cluster is doing.
    var state: State
    /// The version that the update or the rollback leads to; nil if it isn't known yet.
    var version: String?
    /// Whether the running or latest rollout is a rollback.
    var isRollback = false
    /// In full sentences: the reason for `failed`, what a yes causes for `asking`, or what a rollout waits for.
    var message: String?
    /// The progress in the state `downloading`.
    var download: Download?
    /// All members, by name.
    var nodes: [Node] = []
    /// The blocked versions, latest first.
    var blocked: [Blocked] = []
    /// A later version that `[update] from` offers and that isn't blocked.
    var available: String?
    /// Why the last look at `[update] from` has failed, in full sentences.
    var feedProblem: String?

    enum CodingKeys: String, CodingKey {
        case state, version, message, download, nodes, blocked, available
        case isRollback = "rollback"
        case feedProblem = "feed_problem"
    }

    /// Creates a status.
    init(_ state: State, version: String? = nil, message: String? = nil, nodes: [Node] = []) {
        (self.state, self.version, self.message, self.nodes) = (state, version, message, nodes)
    }
}
