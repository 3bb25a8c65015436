/// The state of a folder that follows its app.
struct FolderStatus: Codable, Hashable, Sendable {
    /// What one node has of it.
    struct Copy: Codable, Hashable, Sendable {
        enum State: String, CaseIterable, Codable, Sendable {
            /// It runs the app.
            case owner
            case current, behind
            /// It only has a state folder of its own.
            case local
            case empty, down
        }

        let node: String
        let name: String
        let state: State
        /// The time of its newest snapshot, in seconds since 1970.
        let time: UInt64?
        /// The size of its own state folder, until the app follows.
        let bytes: UInt64?
    }

    /// What the app can go back to.
    struct Version: Codable, Hashable, Sendable {
        enum Kind: String, CaseIterable, Codable, Sendable {
            case snapshot
            /// It has changes that the app has gone on without.
            case kept
            /// A node's own state folder.
            case local
        }

        let id: String
        let kind: Kind
        /// The name of the node that has it.
        let name: String
        let time: UInt64?
    }

    let app: String
    var bytes: UInt64?
    /// The setting `data_size`.
    var limit: UInt64?
    /// The setting `data_interval`.
    var seconds: UInt64?
    var copies: [Copy] = []
    var versions: [Version] = []
    /// What happens when a node fails.
    var note: String?
    /// Why no node runs the app with it, and what to do.
    var problem: String?
    /// True if the owner has to say which node's folder counts.
    var needsChoice: Bool?
    /// The home that has it, if that is another one.
    var home: String?
    /// True if it follows no app any more.
    var unused: Bool?

    enum CodingKeys: String, CodingKey {
        case app, bytes, limit, seconds, copies, versions, note, problem, home, unused
        case needsChoice = "needs_choice"
    }
}
