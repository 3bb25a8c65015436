/// How the copy of a state folder ended. It is the entry after the folder's last part.
public struct AppStateEnd: Codable, Hashable, Sendable {
    /// Whether files changed while they were read, so that the copy may be inconsistent.
    public var hasChanged: Bool
    /// Why the copy is incomplete and must not be used, as a clause; nil if it is complete. Untrusted text.
    public var problem: String?

    /// Creates an end marker.
    public init(hasChanged: Bool = false, problem: String? = nil) {
        (self.hasChanged, self.problem) = (hasChanged, problem)
    }

    enum CodingKeys: String, CodingKey {
        case hasChanged = "changed"
        case problem
    }
}

/// What a complete backup has. Writing and reading the same backup give equal summaries.
public struct BackupSummary: Hashable, Sendable {
    /// The index.
    public let index: BackupIndex
    /// How each of the index's `states` ended.
    public let stateEnds: [BackupIndex.AppState: AppStateEnd]
    /// The SHA-256 of the end marker, which covers all entries.
    public let checksum: String

    /// The state folders that were copied completely.
    public var completeStates: [BackupIndex.AppState] { index.states.filter { stateEnds[$0]?.problem == nil } }

    /// Everything that the backup lacks, a sentence for each. Untrusted text.
    public var missing: [String] {
        index.missing
            + index.allStates.compactMap { state in
                stateEnds[state]?.problem.map {
                    state.isDatabase || state.isFolder
                        ? "The \(state.isFolder ? "folder" : "database") of the app \(state.app) is missing: \($0)."
                        : "The state of the app \(state.app) on \(state.node) is missing: \($0)."
                }
            }
    }

    /// A sentence for each state folder that changed while it was copied. Untrusted text.
    public var warnings: [String] {
        completeStates.filter { stateEnds[$0]?.hasChanged == true }.map {
            "The app \($0.app) on \($0.node) changed its files while they were copied, so the copy may be inconsistent."
        }
    }
}
