internal import Backups
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Homes
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// What restoring a file does to the cluster as it is now. The preview shows it, and `RestoreExecutor` carries it out.
struct RestorePlan: Sendable {
    let saved: SavedCluster
    let node: NodeSnapshot
    /// The settings in force.
    let values: SettingValues
    /// Whether the cluster has nothing to lose.
    let isBlank: Bool
    /// Whether all credentials are restored. Tokens only come back then, because revocations may have been lost.
    let restoresCredentials: Bool
    /// Whether the dashboard's passwords and the certificates among the records are restored.
    let restoresPasswords: Bool
    /// Whether the credentials among the settings are restored.
    let restoresSecrets: Bool
    let restoresState: Bool
    private let restoresSharedData: Bool
    let keepsAdded: Bool?
    let adminPassword: SavedCredentials.AdminPassword
    let settings: SettingsRestore
    /// The edits that keep once-private pages of the restored releases closed.
    private let closingEdits: [SettingEdit]
    /// What waits for the confirmation.
    let held: HeldSettings
    /// The links to other homes, if they are restored.
    let links: SavedLinks?
    /// The apps' state with its nodes, whether or not it is restored.
    let states: [RestoredState]
    /// The apps' state that stays out, because only other state is missing.
    let skippedStates: [RestoredState]
    /// The releases that go live with closed pages.
    private(set) var closedReleases: [ClosedPagesReport] = []

    init(
        _ saved: SavedCluster, options: RestoreOptions, isFromDashboard: Bool, node: NodeSnapshot,
        file: Configuration.LoadResult, store: SettingsStore, stored: [ReleaseID], restoring: any RestoreAccess
    ) throws(RestoreFailure) {
        let values = store.values
        let isLinked = StoredHomes(values).linked?.others.isEmpty == false
        // A site that is only served from its folder counts once the owner has changed a setting.
        let isBlank =
            !node.hasLostState && node.site.target == nil && node.site.allReleases.isEmpty
            && node.records.tokens.isEmpty && !node.records.hasLostRevocations && !isLinked
            && (!node.site.hasOwnLocalSite || store.shared.changedKeys.isEmpty)
            && !store.shared.changedKeys.contains { ["app", "service"].contains($0.parts.first) && values[$0] != nil }
        restoresPasswords = options.credentials ?? (isBlank || node.hasLostRecords)
        (self.saved, self.node, self.values, self.isBlank) = (saved, node, values, isBlank)
        (restoresCredentials, keepsAdded) = (options.credentials ?? isBlank, options.keepAdded)
        restoresState = options.appState ?? (isBlank || options.nodes?.isEmpty == false)
        adminPassword = options.credentials != true ? .kept : isFromDashboard ? .replacedKeepingSessions : .replaced
        let restoresSecrets = options.credentials ?? (isBlank || store.isDamaged)
        let settings = SettingsRestore(
            saved.values, editor: SettingsEditor(file: file, oldestFirst: store.orderedValues),
            mode: .init(
                isBlank: isBlank, restoresCredentials: restoresSecrets, keepsDashboardAccess: isFromDashboard,
                keepsAdded: options.keepAdded == true))
        let links = restoresSecrets && !isLinked ? saved.links : nil
        (self.settings, self.links, self.restoresSecrets) = (settings, links, restoresSecrets)

        let releases = saved.sites.filter { !$0.isProgram }.flatMap { [$0.current].compactMap { $0 } + $0.others }
        let restoredEdits = ClosedPages(values).edits(
            restoring: ClosedPages(saved.values), releases: Set(releases.map(\.edition.release.prefix)),
            into: Set(node.site.allReleases.map(\.edition.release.prefix)))
        // Releases from after the backup may have private pages that only the lost settings named.
        let programs = node.site.allReleases.filter { $0.site.flatMap(AppSite.app) != nil }
        let unknown = Set(stored + node.site.allReleases.map(\.edition.release)).subtracting(
            (releases + programs).map(\.edition.release))
        let unknownEdits = ClosedPages(values.applying(restoredEdits)).edits(
            closingUnknown: store.isDamaged ? Set(unknown.map(\.prefix)) : [])
        closingEdits = restoredEdits.filter { $0.key != unknownEdits.first?.key } + unknownEdits

        let confirmed = values.applying(settings.edits + closingEdits + settings.held)
        let usesDHCP = confirmed[.floatingAddresses].map { $0.contains("\"auto\"") } ?? true
        let identity = usesDHCP && saved.leaseIdentity != node.lease?.identity ? saved.leaseIdentity : nil
        held = HeldSettings(
            edits: settings.held + (links?.edits(for: confirmed) ?? []), leaseIdentity: identity?.seed,
            hasAppliedNames: settings.appliesHeldNames, removesAdded: !(options.keepAdded ?? !isBlank))
        let selection = try StateSelection(saved, stated: options.nodes ?? [:], node: node, isBlank: isBlank)
        // The state of a replaced Pi comes from an earlier backup, and the shared data has survived without it.
        restoresSharedData =
            restoresState && (isBlank || options.nodes?.isEmpty != false && CardStateReport(node: node).lost.isEmpty)
        (states, skippedStates) = (selection.states, selection.skipped)
        let restored = values.applying(edits)
        closedReleases = saved.sites.compactMap { site in
            site.current.flatMap { restoring.closedPages(of: $0.edition.release, site.host, in: restored, at: node) }
        }
        try checkSites()
    }

    var sharedData: SharedDataRestore {
        SharedDataRestore(dumps: saved.dumps, isWanted: restoresSharedData, isBlank: isBlank)
    }

    /// The one change of the settings.
    var edits: [SettingEdit] {
        settings.edits + closingEdits
            + (held.value == values[HeldSettings.key] ? [] : [SettingEdit(HeldSettings.key, to: held.value)])
    }

    /// Returns the release that the cluster serves for a site.
    func current(of host: HostName?) -> Edition? { node.site.currentEdition(of: host) }

    private func checkSites() throws(RestoreFailure) {
        if let reason = closedReleases.compactMap(\.refusal).first {
            throw RestoreFailure(.refused, "The backup isn't restored, and \(reason).")
        }
        let hosts = Set(saved.sites.compactMap(\.host))
        guard !hosts.isEmpty else { return }
        guard node.site.nodes.allSatisfy(\.supportsHostedSites) else {
            throw RestoreFailure(.refused, "A node has an earlier version of Bramble, with only one site. Update it.")
        }
        let all = hosts.union(node.site.hosts.compactMap(\.site)).filter { $0 != AppSite.restoredState }
        guard all.count <= HostedSites.maxSites else {
            throw RestoreFailure(
                .refused,
                "With those of the backup, there would be \(all.count) sites and programs besides the main site, and "
                    + "a cluster can have \(HostedSites.maxSites). `bramble sites remove` removes one.")
        }
    }
}
