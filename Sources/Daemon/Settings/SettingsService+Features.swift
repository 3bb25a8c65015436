internal import ClusterState
internal import FeatureKit
internal import Settings

extension SettingsService: ClusterSettingsAccess {
    func commit(_ edits: [SettingEdit]) async -> String? {
        await submit(SettingsProposal(edits, source: .command, time: SettingsProposal.now)).problem
    }
}
