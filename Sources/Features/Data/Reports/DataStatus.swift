internal import ControlAPI

/// The state of the databases in this home.
struct DataStatus: Codable, Hashable, Sendable {
    /// What happens when a node fails.
    enum Failover: String, CaseIterable, Codable, Sendable {
        /// There are three copies, and a majority is left after any loss.
        case automatic
        /// There is a second copy, on which the owner can carry on.
        case manual
        /// There is one copy.
        case none

        var text: String {
            switch self {
            case .automatic:
                "Three Pis have a copy. If one fails, another takes over by itself, and no confirmed change is lost."
            case .manual:
                "A second Pi has a copy. If the primary fails, you can take over there. With three Pis, that is automatic."
            case .none: "One Pi has the only copy. With three Pis, the data survives the loss of any of them."
            }
        }
    }

    /// One node's PostgreSQL.
    struct Copy: Codable, Hashable, Sendable {
        enum State: String, CaseIterable, Codable, Sendable {
            case primary, replica
            /// It starts, or copies the primary.
            case catchingUp = "catching_up"
            case down
        }

        let node: String
        let name: String
        let state: State
        /// How many bytes of the primary's log it lacks.
        let lag: UInt64?
    }

    struct Database: Codable, Hashable, Sendable {
        let app: String
        /// Nil until it is made, and in other homes.
        var bytes: UInt64?
        /// The home that has it, if that is another one.
        var home: String?
        /// True if no app asks for it any more.
        var unused: Bool?
    }

    /// Nil until the engines have started.
    var failover: Failover?
    var copies: [Copy] = []
    var databases: [Database] = []
    /// Nil if no folder follows an app.
    var folders: [FolderStatus]?
    /// The name of the databases' generation, and their major version of PostgreSQL.
    var generation: String?
    var major: Int?
    /// Why the last major upgrade was taken back.
    var upgradeFailure: String?
    /// The text for `failover`.
    var note: String?
    /// Why no database takes writes, and what to do.
    var problem: String?
    /// True if the cluster lacks the engines.
    var needsEngines: Bool?
    /// True if only `bramble database force`, or the return of a node, ends the problem.
    var canForce: Bool?

    enum CodingKeys: String, CodingKey {
        case failover, copies, databases, folders, generation, major, note, problem
        case upgradeFailure = "upgrade_failure"
        case needsEngines = "needs_engines"
        case canForce = "can_force"
    }
}

extension StatusField<DataStatus> {
    /// Nil if no app has a database or a folder that follows.
    static let data = Self("data")
}
