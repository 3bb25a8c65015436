extension Condition.Code {
    /// What all conditions with this code have in common. A test compares it with `docs/reference/troubleshooting.md`.
    public var definition: ConditionDefinition {
        switch self {
        case .offline: .init(.risk, .outside, "This home is offline", traits: .local)
        case .isolated: .init(.risk, .nodes, "% is cut off from the network", of: .node, traits: .noLight)
        case .nodeOffline:
            .init(
                .risk, .nodes, "% can't reach the Internet", of: .node, fix: .drain, traits: .local, causes: [.offline])
        case .homeGone:
            .init(
                .risk, .homes, "The link to \"%\" is down", of: .home, delay: 4, causes: [.offline, .isolated],
                recovery: "The link to \"%\" is back")
        case .nodeGone:
            .init(.risk, .nodes, "% is gone", of: .node, fix: .forget, causes: [.isolated], recovery: "% is back")
        case .nodeHangs: .init(.risk, .nodes, "Bramble hangs on %", of: .node, fix: .logs, traits: .noLight)
        case .notServing:
            .init(
                .risk, .nodes, "% can't serve your site", of: .node, fix: .logs, traits: [.local, .noLight],
                ownCauses: [.isolated, .cardReadOnly, .cardFailing])
        case .noNodeServes:
            .init(
                .outage, .nodes, "No Pi serves your site", traits: .noLight,
                causes: [.notServing, .settingsDamaged, .stateLost])
        case .networkFault:
            .init(
                .risk, .nodes, "The network between the Pis is faulty", traits: [.local, .noLight], causes: [.isolated])
        case .badLink:
            .init(
                .risk, .nodes, "The network link of % is unreliable", of: .node, fix: .identify,
                traits: [.local, .noLight])
        case .interfaceDown:
            .init(.risk, .nodes, "A network port of % is down", of: .node, fix: .identify, traits: .local)
        case .duplicateCard: .init(.risk, .nodes, "Two Pis have copies of one card", traits: .noLight)
        case .oldVersion: .init(.risk, .updates, "The Pis run different versions", delay: 10, traits: .noLight)
        case .keyProblem: .init(.risk, .nodes, "Check the cluster key on %", of: .node, traits: .local)
        case .systemNotice:
            .init(.risk, .nodes, "The system on % needs you", of: .node, fix: .identify, traits: [.local, .light])
        case .nodeFault: .init(.risk, .nodes, "A part of Bramble fails on %", of: .node, fix: .logs, traits: .local)
        case .hookFailed: .init(.risk, .settings, "A hook has failed on %", of: .node, fix: .logs, traits: .local)
        case .noLease: .init(.outage, .settings, "The cluster has no address", traits: .noLight, causes: [.isolated])
        case .addressConflict: .init(.outage, .settings, "Another device uses %", traits: [.local, .noLight])
        case .macConflict:
            .init(.risk, .settings, "The MAC address of % is taken", traits: [.local, .noLight])
        case .addressUnusable:
            .init(.risk, .settings, "A Pi can't take over %", traits: [.local, .noLight], causes: [.isolated])
        case .addressDown:
            .init(
                .outage, .nodes, "No Pi answers at %", traits: .noLight, causes: [.noNodeServes],
                ownCauses: [.addressConflict, .addressUnusable])
        case .appDown: .init(.outage, .apps, "The app % is down", of: .app, recovery: "The app % answers again")
        case .appDegraded:
            .init(
                .risk, .apps, "The app % fails on some nodes", of: .app, delay: 10, traits: .noLight,
                ownCauses: [.appDown], recovery: "The app % no longer fails on any node")
        case .appRejected: .init(.risk, .apps, "A change of the app % has failed", of: .app, ownCauses: [.appDown])
        case .appMissing:
            .init(.outage, .apps, "Some Pis lack the app %", of: .app, causes: [.settingsBehind, .settingsDamaged])
        case .serviceDown:
            .init(.outage, .settings, "No Pi has the service at port %", traits: .lateLight, causes: [.noNodeServes])
        case .releaseBehind:
            .init(
                .risk, .sites, "% lacks the newest release", of: .node, delay: 10, traits: .replication,
                ownCauses: [.cardReadOnly, .releasePort, .notServing, .cardFull, .cardFailing])
        case .releasePort: .init(.risk, .nodes, "% can't copy releases", of: .node, traits: [.local, .replication])
        case .releaseDamaged:
            .init(.risk, .sites, "A file is damaged on %", of: .node, traits: .local, ownCauses: [.cardFailing])
        case .siteFolder:
            .init(
                .risk, .sites, "The folder on % isn't published", of: .node, traits: .local,
                ownCauses: [.cardReadOnly, .cardFull])
        case .filesSkipped: .init(.risk, .sites, "Files are missing from your site", traits: .local)
        case .webPort:
            .init(.outage, .settings, "% can't open its web port", of: .node, traits: .local, ownCauses: [.notServing])
        case .accessLog: .init(.risk, .settings, "The access log can't be written", traits: .local)
        case .certificate:
            .init(
                .risk, .certificates, "The certificate needs attention", delay: 10, traits: .local, causes: [.offline],
                recovery: "The certificate is fine again")
        case .visitFailed:
            .init(
                .outage, .sites, "Visitors don't get %", fix: .logs, traits: .local,
                causes: [.isolated, .noNodeServes, .addressDown, .addressConflict, .webPort])
        case .appVisitFailed:
            .init(
                .outage, .apps, "The app % fails for visitors", of: .app, traits: .local,
                causes: [.isolated, .noNodeServes], ownCauses: [.appDown, .appMissing])
        case .settingsFile:
            .init(.risk, .settings, "bramble.toml on % has a mistake", of: .node, traits: [.local, .confidential])
        case .editRefused:
            .init(.risk, .settings, "An edit on % isn't in force", of: .node, traits: [.local, .confidential])
        case .settingsRemoved:
            .init(.risk, .settings, "Settings are missing on %", of: .node, fix: .confirmSettings, traits: .local)
        case .settingsConflict:
            .init(.risk, .settings, "Some settings don't go together", traits: [.local, .confidential])
        case .settingsBehind:
            .init(
                .risk, .nodes, "% lacks the newest settings", of: .node, traits: [.local, .replication],
                ownCauses: [.cardReadOnly, .cardFull, .cardFailing])
        case .settingsDiffer:
            .init(
                .risk, .nodes, "The Pis have different settings", traits: [.local, .noLight],
                causes: [.cardReadOnly, .settingsBehind, .settingsDamaged, .networkFault])
        case .settingsDamaged:
            .init(
                .risk, .settings, "% doesn't know what is private", of: .node, fix: .confirmSettings,
                traits: [.local, .replication])
        case .stateLost:
            .init(
                .risk, .settings, "% has lost its list of sites", of: .node, fix: .confirmSettings,
                traits: [.local, .replication])
        case .stateRepaired: .init(.advice, .nodes, "The card of % had a damaged file", of: .node, traits: .local)
        case .sharedFile: .init(.risk, .settings, "Check a key or certificate on %", of: .node, traits: .local)
        case .tunnelDown:
            .init(.outage, .tunnels, "The tunnel % is down", of: .tunnel, causes: [.offline, .isolated, .noNodeServes])
        case .tunnelDegraded:
            .init(
                .risk, .tunnels, "The tunnel % fails on some Pis", of: .tunnel, traits: .noLight,
                causes: [.offline, .nodeOffline], ownCauses: [.tunnelDown])
        case .publicAddress:
            .init(
                .risk, .outside, "The public address isn't known", delay: 4, traits: .local,
                causes: [.offline, .isolated])
        case .dnsProvider: .init(.risk, .dns, "Bramble can't update DNS", causes: [.offline, .isolated])
        case .dnsName: .init(.risk, .dns, "Bramble can't update %", causes: [.dnsProvider])
        case .dnsFailover:
            .init(
                .risk, .outside, "The homes can't replace each other", delay: 4,
                causes: [.offline, .nodeOffline, .homeGone, .dnsProvider])
        case .publicDown:
            .init(
                .outage, .outside, "% is off the Internet", traits: .local,
                causes: [
                    .offline, .nodeOffline, .isolated, .noNodeServes, .noLease, .addressDown, .tunnelDown, .dnsProvider,
                    .portForwarding,
                ], ownCauses: [.dnsName, .visitFailed])
        case .homeSync:
            .init(.risk, .homes, "The homes don't have the same sites", traits: .confidential, causes: [.offline])
        case .homeCertificate:
            .init(.risk, .certificates, "Check another home's certificate", delay: 10, causes: [.offline, .homeGone])
        case .source:
            .init(
                .risk, .sources, "The source % can't be deployed", of: .source, causes: [.offline],
                recovery: "The source % works again")
        case .mirror:
            .init(
                .risk, .mirrors, "The mirror % is out of date", of: .mirror, delay: 2, causes: [.offline],
                recovery: "The mirror % is up to date again")
        case .mirrorExposed: .init(.risk, .mirrors, "The mirror % shows private pages", of: .mirror)
        case .backup:
            .init(
                .risk, .backups, "The nightly backup has failed", of: .backup, delay: 10, causes: [.offline],
                recovery: "The nightly backup works again")
        case .backupKey:
            .init(
                .risk, .backups, "Save the recovery key", of: .backup, fix: .saveKey, delay: 20, traits: .noLight,
                causes: [.backup])
        case .appStateLost: .init(.risk, .restore, "The apps' state of % is missing")
        case .restoreFailed: .init(.risk, .restore, "The apps' data isn't restored")
        case .update:
            .init(.risk, .updates, "The update to version % has failed", recovery: "Updates need no more attention")
        case .updateSlots: .init(.risk, .updates, "% can't be updated", of: .node, traits: .local)
        case .alertDelivery:
            .init(
                .risk, .alerts, "Alerts to % don't arrive", of: .alertTarget, delay: 20, causes: [.offline, .isolated])
        case .heartbeat:
            .init(.risk, .alerts, "The heartbeat doesn't arrive", delay: 20, causes: [.offline, .isolated])
        case .undervoltage:
            .init(
                .risk, .nodes, "% gets too little power", of: .node, fix: .identify,
                recovery: "% gets enough power again")
        case .heat: .init(.risk, .nodes, "% is too hot", of: .node, fix: .identify, recovery: "% has cooled down")
        case .cardFull:
            .init(
                .risk, .sites, "The card of % is almost full", of: .node, traits: .local,
                recovery: "The card of % has free space again")
        case .cardFailing:
            .init(
                .risk, .nodes, "The card of % has errors", of: .node, fix: .drain,
                recovery: "The card of % reports no more errors")
        case .cardReadOnly:
            .init(
                .risk, .nodes, "% can't write to its card", of: .node, fix: .identify, traits: .local,
                ownCauses: [.cardFailing])
        case .updateFeed:
            .init(
                .risk, .updates, "Bramble can't get updates", of: .updateFeed, causes: [.offline],
                recovery: "Bramble gets updates again")
        case .updateAvailable: .init(.advice, .updates, "Version % is available", traits: .notice)
        case .updating: .init(.advice, .updates, "% is updating", of: .node)
        case .drained: .init(.advice, .nodes, "% is out of service", of: .node, fix: .resume)
        case .joinRequest: .init(.advice, .nodes, "A new Pi wants to join", fix: .admit)
        case .awaitingAdmission: .init(.advice, .nodes, "This Pi waits to be let in")
        case .foreignTraffic: .init(.advice, .nodes, "An unknown Pi is on this network")
        case .nameTaken: .init(.advice, .settings, "Another device is called %", traits: .local)
        case .nodeLimited: .init(.advice, .nodes, "A feature is off on %", of: .node, fix: .logs, traits: .local)
        case .appStopped:
            .init(
                .advice, .apps, "An app has stopped on %", of: .node, traits: [.local, .light],
                causes: [.appDown, .appDegraded])
        case .appStateUnsaved: .init(.advice, .backups, "Your apps' state has no nightly backup")
        case .backupInconsistent:
            .init(.advice, .backups, "An app's backup may be inconsistent", of: .backup, traits: .notice)
        case .pagesClosed: .init(.advice, .private, "Pages that were private stay closed")
        case .netlifyRules: .init(.advice, .sites, "Rules from Netlify are ready for %", fix: .useRules)
        case .siteContent: .init(.advice, .sites, "Parts of your site folder don't work")
        case .settingUnused: .init(.advice, .settings, "A setting has no effect")
        case .releaseConflict: .init(.advice, .sites, "% was changed in two places", traits: .notice)
        case .changeConflict: .init(.advice, .history, "% was set in two places", traits: .notice)
        case .settingsTrial: .init(.advice, .history, "A change will be undone")
        case .portForwarding:
            .init(.advice, .outside, "The router refuses to open ports", traits: .local, causes: [.offline])
        case .dnsRecord: .init(.advice, .dns, "% also points elsewhere")
        case .homeAddress: .init(.advice, .homes, "The link to \"%\" needs a new address", traits: .notice)
        case .homeDuplicate: .init(.advice, .homes, "Two homes have joined as \"%\"", traits: .notice)
        case .restoreWaiting: .init(.advice, .restore, "A restore isn't finished")
        case .unknown: .init(.risk, .nodes, "A Pi has a problem", fix: .logs)
        }
    }
}
