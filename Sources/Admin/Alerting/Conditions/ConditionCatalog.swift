/// The codes of the core, and those that several features report or name as causes.
/// A test compares all codes with `docs/reference/troubleshooting.md`.
extension Condition.Code {
    // MARK: - The home and its nodes

    package static let offline = Self("offline", .risk, .outside, "This home is offline", traits: .local)
    package static let isolated = Self(
        "isolated", .risk, .nodes, "% is cut off from the network", of: .node, traits: .noLight)
    package static let homeGone = Self(
        "home_gone", .risk, .homes, "The link to \"%\" is down", of: .home, delay: 4, causes: [.offline, .isolated],
        recovery: "The link to \"%\" is back")
    package static let nodeGone = Self(
        "node_gone", .risk, .nodes, "% is gone", of: .node, fix: .forget, causes: [.isolated], recovery: "% is back")
    package static let nodeHangs = Self(
        "node_hangs", .risk, .nodes, "Bramble hangs on %", of: .node, fix: .logs, traits: .noLight)
    package static let notServing = Self(
        "not_serving", .risk, .nodes, "% can't serve your site", of: .node, fix: .logs, traits: [.local, .noLight],
        ownCauses: [.isolated, .cardReadOnly, .cardFailing])
    package static let noNodeServes = Self(
        "no_node_serves", .outage, .nodes, "No Pi serves your site", traits: .noLight,
        causes: [.notServing, .settingsDamaged, .stateLost])
    package static let networkFault = Self(
        "network_fault", .risk, .nodes, "The network between the Pis is faulty", traits: [.local, .noLight],
        causes: [.isolated])
    package static let badLink = Self(
        "bad_link", .risk, .nodes, "The network link of % is unreliable", of: .node, fix: .identify,
        traits: [.local, .noLight])
    package static let interfaceDown = Self(
        "interface_down", .risk, .nodes, "A network port of % is down", of: .node, fix: .identify, traits: .local)
    package static let duplicateCard = Self(
        "duplicate_card", .risk, .nodes, "Two Pis have copies of one card", traits: .noLight)
    package static let oldVersion = Self(
        "old_version", .risk, .updates, "The Pis run different versions", delay: 10, traits: .noLight)
    package static let keyProblem = Self(
        "key_problem", .risk, .nodes, "Check the cluster key on %", of: .node, traits: .local)
    package static let systemNotice = Self(
        "system_notice", .risk, .nodes, "The system on % needs you", of: .node, fix: .identify,
        traits: [.local, .light])
    package static let nodeFault = Self(
        "node_fault", .risk, .nodes, "A part of Bramble fails on %", of: .node, fix: .logs, traits: .local)

    // MARK: - The floating addresses

    package static let noLease = Self(
        "no_lease", .outage, .settings, "The cluster has no address", traits: .noLight, causes: [.isolated])
    package static let addressConflict = Self(
        "address_conflict", .outage, .settings, "Another device uses %", traits: [.local, .noLight])
    package static let macConflict = Self(
        "mac_conflict", .risk, .settings, "The MAC address of % is taken", traits: [.local, .noLight])
    package static let addressUnusable = Self(
        "address_unusable", .risk, .settings, "A Pi can't take over %", traits: [.local, .noLight], causes: [.isolated])
    package static let addressDown = Self(
        "address_down", .outage, .nodes, "No Pi answers at %", traits: .noLight, causes: [.noNodeServes],
        ownCauses: [.addressConflict, .addressUnusable])

    // MARK: - Apps and services

    package static let appDown = Self(
        "app_down", .outage, .apps, "The app % is down", of: .app, recovery: "The app % answers again")
    package static let appMissing = Self(
        "app_missing", .outage, .apps, "Some Pis lack the app %", of: .app, causes: [.settingsBehind, .settingsDamaged])
    package static let serviceDown = Self(
        "service_down", .outage, .settings, "No Pi has the service at port %", traits: .lateLight,
        causes: [.noNodeServes])

    // MARK: - Sites and the web server

    package static let releaseBehind = Self(
        "release_behind", .risk, .sites, "% lacks the newest release", of: .node, delay: 10, traits: .replication,
        ownCauses: [.cardReadOnly, .releasePort, .notServing, .cardFull, .cardFailing])
    package static let releasePort = Self(
        "release_port", .risk, .nodes, "% can't copy releases", of: .node, traits: [.local, .replication])
    package static let releaseDamaged = Self(
        "release_damaged", .risk, .sites, "A file is damaged on %", of: .node, traits: .local, ownCauses: [.cardFailing]
    )
    package static let siteFolder = Self(
        "site_folder", .risk, .sites, "The folder on % isn't published", of: .node, traits: .local,
        ownCauses: [.cardReadOnly, .cardFull])
    package static let filesSkipped = Self(
        "files_skipped", .risk, .sites, "Files are missing from your site", traits: .local)
    package static let webPort = Self(
        "web_port", .outage, .settings, "% can't open its web port", of: .node, traits: .local, ownCauses: [.notServing]
    )
    package static let accessLog = Self(
        "access_log", .risk, .settings, "The access log can't be written", traits: .local)
    package static let visitFailed = Self(
        "visit_failed", .outage, .sites, "Visitors don't get %", fix: .logs, traits: .local,
        causes: [.isolated, .noNodeServes, .addressDown, .addressConflict, .webPort])

    // MARK: - Settings

    package static let settingsFile = Self(
        "settings_file", .risk, .settings, "bramble.toml on % has a mistake", of: .node,
        traits: [.local, .confidential])
    package static let editRefused = Self(
        "edit_refused", .risk, .settings, "An edit on % isn't in force", of: .node, traits: [.local, .confidential])
    package static let settingsRemoved = Self(
        "settings_removed", .risk, .settings, "Settings are missing on %", of: .node, fix: .confirmSettings,
        traits: .local)
    package static let settingsConflict = Self(
        "settings_conflict", .risk, .settings, "Some settings don't go together", traits: [.local, .confidential])
    package static let settingsBehind = Self(
        "settings_behind", .risk, .nodes, "% lacks the newest settings", of: .node, traits: [.local, .replication],
        ownCauses: [.cardReadOnly, .cardFull, .cardFailing])
    package static let settingsDiffer = Self(
        "settings_differ", .risk, .nodes, "The Pis have different settings", traits: [.local, .noLight],
        causes: [.cardReadOnly, .settingsBehind, .settingsDamaged, .networkFault])
    package static let settingsDamaged = Self(
        "settings_damaged", .risk, .settings, "% doesn't know what is private", of: .node, fix: .confirmSettings,
        traits: [.local, .replication])
    package static let stateLost = Self(
        "state_lost", .risk, .settings, "% has lost its list of sites", of: .node, fix: .confirmSettings,
        traits: [.local, .replication])
    package static let stateRepaired = Self(
        "state_repaired", .advice, .nodes, "The card of % had a damaged file", of: .node, traits: .local)
    package static let sharedFile = Self(
        "shared_file", .risk, .settings, "Check a key or certificate on %", of: .node, traits: .local)

    // MARK: - The way from the Internet

    package static let tunnelDown = Self(
        "tunnel_down", .outage, .tunnels, "The tunnel % is down", of: .tunnel,
        causes: [.offline, .isolated, .noNodeServes])
    package static let dnsProvider = Self(
        "dns_provider", .risk, .dns, "Bramble can't update DNS", causes: [.offline, .isolated])
    package static let dnsName = Self("dns_name", .risk, .dns, "Bramble can't update %", causes: [.dnsProvider])
    package static let nodeOffline = Self(
        "node_offline", .risk, .nodes, "% can't reach the Internet", of: .node, fix: .drain, traits: .local,
        causes: [.offline])

    // MARK: - A node's hardware

    package static let undervoltage = Self(
        "undervoltage", .risk, .nodes, "% gets too little power", of: .node, fix: .identify,
        recovery: "% gets enough power again")
    package static let heat = Self(
        "heat", .risk, .nodes, "% is too hot", of: .node, fix: .identify, recovery: "% has cooled down")
    package static let cardFull = Self(
        "card_full", .risk, .sites, "The card of % is almost full", of: .node, traits: .local,
        recovery: "The card of % has free space again")
    package static let cardFailing = Self(
        "card_failing", .risk, .nodes, "The card of % has errors", of: .node, fix: .drain,
        recovery: "The card of % reports no more errors")
    package static let cardReadOnly = Self(
        "card_read_only", .risk, .nodes, "% can't write to its card", of: .node, fix: .identify, traits: .local,
        ownCauses: [.cardFailing])

    // MARK: - Advice

    package static let updating = Self("updating", .advice, .updates, "% is updating", of: .node)
    package static let drained = Self("drained", .advice, .nodes, "% is out of service", of: .node, fix: .resume)
    package static let joinRequest = Self("join_request", .advice, .nodes, "A new Pi wants to join", fix: .admit)
    package static let awaitingAdmission = Self("awaiting_admission", .advice, .nodes, "This Pi waits to be let in")
    package static let foreignTraffic = Self("foreign_traffic", .advice, .nodes, "An unknown Pi is on this network")
    package static let nameTaken = Self("name_taken", .advice, .settings, "Another device is called %", traits: .local)
    package static let nodeLimited = Self(
        "node_limited", .advice, .nodes, "A feature is off on %", of: .node, fix: .logs, traits: .local)
    package static let pagesClosed = Self("pages_closed", .advice, .private, "Pages that were private stay closed")
    package static let netlifyRules = Self(
        "netlify_rules", .advice, .sites, "Rules from Netlify are ready for %", fix: .useRules)
    package static let siteContent = Self("site_content", .advice, .sites, "Parts of your site folder don't work")
    package static let settingUnused = Self("setting_unused", .advice, .settings, "A setting has no effect")
    package static let releaseConflict = Self(
        "release_conflict", .advice, .sites, "% was changed in two places", traits: .notice)
    package static let changeConflict = Self(
        "change_conflict", .advice, .history, "% was set in two places", traits: .notice)
    package static let settingsTrial = Self("settings_trial", .advice, .history, "A change will be undone")

    // MARK: - A condition that only a newer version knows

    package static let unknown = Self("unknown", .risk, .nodes, "A Pi has a problem", fix: .logs)
}

extension Condition.Code {
    /// The codes that belong to no feature.
    static let catalog: [Self] = [
        .offline, .isolated, .homeGone, .nodeGone, .nodeHangs, .notServing, .noNodeServes, .networkFault, .badLink,
        .interfaceDown, .duplicateCard, .oldVersion, .keyProblem, .systemNotice, .nodeFault, .noLease,
        .addressConflict, .macConflict, .addressUnusable, .addressDown, .appDown,
        .appMissing, .serviceDown, .releaseBehind, .releasePort, .releaseDamaged, .siteFolder, .filesSkipped, .webPort,
        .accessLog, .visitFailed, .settingsFile, .editRefused, .settingsRemoved,
        .settingsConflict, .settingsBehind, .settingsDiffer, .settingsDamaged, .stateLost, .stateRepaired, .sharedFile,
        .tunnelDown, .dnsProvider, .dnsName, .nodeOffline,
        .undervoltage, .heat, .cardFull, .cardFailing, .cardReadOnly, .updating, .drained, .joinRequest,
        .awaitingAdmission, .foreignTraffic, .nameTaken, .nodeLimited, .pagesClosed, .netlifyRules, .siteContent,
        .settingUnused, .releaseConflict,
        .changeConflict, .settingsTrial,
        .unknown,
    ]
}
