package import ClusterState

/// The cluster's settings as they are stored, with the hidden ones. Change the others with a `SettingsRequest`.
package protocol ClusterSettingsAccess: Sendable {
    /// The settings that are in force.
    var store: SettingsStore { get async }

    /// Checks the edits on all live nodes, and puts them in force there. Returns why that has failed; nil if it hasn't.
    func commit(_ edits: [SettingEdit]) async -> String?
}
