internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Wire

/// The conditions of this node's own services and files.
struct LocalConditions {
    let snapshot: DaemonState.Snapshot
    let node: NodeSnapshot
    let now: Instant

    var all: [Condition] { serving + system + keys + web }

    private var serving: [Condition] {
        let reasons = node.health.reasons.map(\.text) + [snapshot.siteProblem].compactMap { $0 }
        var found = reasons.map { node.condition(.notServing, StatusBuilder.notServing(because: $0)) }
        if let message = node.siteAccess.unavailableMessage {
            let code: Condition.Code =
                switch node.siteAccess {
                case .open, .awaitingPeers: .notServing
                case .behind: .releaseBehind
                case .settingsBehind: .settingsBehind
                case .lacksPrivatePages, .settingsDamaged: .settingsDamaged
                case .recordsLost: .stateLost
                }
            found.append(node.condition(code, message))
        }
        // The owner may be working on a drained node.
        if node.isDrainedByOperator { found = found.map { $0.with(\.severity, .advice) } }
        // The kernel has removed a hung node's addresses.
        let hang =
            "Bramble hangs on this node, so this status is out of date, and the node has no floating address. If that "
            + "doesn't end, run `sudo systemctl restart bramble`."
        return found.map(\.withoutWarning) + own(.nodeHangs, snapshot.isNodeStale(at: now) ? [hang] : [])
    }

    private var system: [Condition] {
        var found = own(.nodeLimited, snapshot.limitations + snapshot.leaseMACWarnings + snapshot.dashboard.warnings)
        found += snapshot.macConflicts.sorted { $0.key < $1.key }.map {
            Condition(.macConflict, $0.key, message: $0.value)
        }
        found += own(.interfaceDown, snapshot.networkWarnings)
        found += own(.systemNotice, snapshot.systemNotices).map {
            $0.with(\.severity, snapshot.hasSeriousNotice ? .risk : .advice)
        }
        found += own(.settingsFile, snapshot.configurationProblems).map {
            $0.with(\.severity, snapshot.isConfigRejected ? .risk : .advice)
        }
        found += own(.nodeFault, snapshot.faults) + storage
        found += own(.sharedFile, snapshot.sharedFileWarnings)
        return found
    }

    private var storage: [Condition] {
        guard node.health.cannotWrite || node.hasFailedWrite else { return [] }
        let isFull = snapshot.hardware?.freeDiskBytes ?? .max < StoreProbe.minFreeBytes
        let state = isFull ? "has too little space" : node.health.cannotWrite ? "is read-only" : "can't be written"
        let message =
            "Its data folder \(state), so it gets no new releases"
            + (isFull && !node.hasFailedWrite
                ? ". You can still remove releases and change settings." : " or settings.")
            + (node.hasFailedWrite ? " It forgets changes to tokens and passwords when it restarts." : "")
        return own(isFull ? .cardFull : .cardReadOnly, [message])
    }

    private var keys: [Condition] {
        let isDropped = snapshot.configuredKeys.map { KeyStatus.fileStatus(of: $0, in: node.keyRing) } == "dropped"
        // The node has a working key despite these.
        let harmless = [
            StartupKeys.clusterChangedWarning, StartupKeys.keyRemovedWarning, KeyStatus.droppedFileKeyWarning,
        ]
        return (snapshot.keyWarnings + (isDropped ? [KeyStatus.droppedFileKeyWarning] : [])).map {
            node.condition(.keyProblem, $0).with(\.severity, harmless.contains($0) ? .advice : .risk)
        }
    }

    private var web: [Condition] {
        // Without a listener, the problem is among the health reasons.
        let ports = [snapshot.httpListener == .closed ? nil : snapshot.httpProblem, snapshot.httpsProblem]
        let skipped = snapshot.site.flatMap { SkippedFilesStatus($0.skippedFiles).warning }
        let others: [Condition?] = [
            snapshot.accessLogProblem.map { Condition(.accessLog, message: $0) },
            skipped.map { Condition(.filesSkipped, message: $0) },
            snapshot.siteWarning.map { node.condition(.siteFolder, $0).withoutWarning },
        ]
        let folderWarnings = snapshot.site.flatMap { snapshot.folderWarnings[$0.release] } ?? []
        let content: [Condition] =
            snapshot.netlifyOffers.map(\.condition)
            + folderWarnings.map { Condition(.siteContent, message: $0).withoutWarning }
        return own(.webPort, ports.compactMap { $0 }) + others.compactMap { $0 } + content
            + snapshot.siteSettingsWarnings.map { Condition(.settingUnused, "site", message: $0) }
            + snapshot.closedReleases.map { $0.condition(at: node) }
    }

    private func own(_ code: Condition.Code, _ messages: [String]) -> [Condition] {
        messages.map { node.condition(code, $0).with(\.details, $0.escapedWithPeriod) }
    }
}
