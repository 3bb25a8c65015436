package import ClusterState
package import Settings

/// The cluster's settings as they are stored, with the hidden ones. Change the others with a `SettingsRequest`.
package protocol ClusterSettingsAccess: Sendable {
    /// The settings that are in force.
    var store: SettingsStore { get async }
    /// Counts the changes that this node has put in force.
    var commits: LatestValue<Int> { get }
    /// The file and the cluster's settings at one moment, and whether a change that was submitted here hasn't ended.
    var state: (file: Configuration.LoadResult, store: SettingsStore, isChanging: Bool) { get async }

    /// Checks a change on all live nodes, and puts it in force there.
    func submit(_ proposal: SettingsProposal) async -> ProposalOutcome
}

extension ClusterSettingsAccess {
    /// Submits edits as a command does. Returns why that has failed; nil if it hasn't.
    package func commit(_ edits: [SettingEdit]) async -> String? {
        await submit(SettingsProposal(edits, source: .command, time: SettingsProposal.now)).problem
    }
}
