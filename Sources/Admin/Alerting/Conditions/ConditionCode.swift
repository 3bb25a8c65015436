extension Condition {
    /// The kind of a problem. The raw values are in JSON, in metrics and in records, so they never change.
    ///
    /// Conditions of the same severity are listed in this order. ``ConditionDefinition`` describes each.
    public enum Code: String, ExtensibleEnum {
        // The home and its nodes.
        case offline
        case isolated
        case homeGone = "home_gone"
        case nodeGone = "node_gone"
        case nodeHangs = "node_hangs"
        case notServing = "not_serving"
        case noNodeServes = "no_node_serves"
        case networkFault = "network_fault"
        case badLink = "bad_link"
        case interfaceDown = "interface_down"
        case duplicateCard = "duplicate_card"
        case oldVersion = "old_version"
        case keyProblem = "key_problem"
        case systemNotice = "system_notice"
        case nodeFault = "node_fault"
        case hookFailed = "hook_failed"

        // The floating addresses.
        case noLease = "no_lease"
        case addressConflict = "address_conflict"
        case macConflict = "mac_conflict"
        case addressUnusable = "address_unusable"
        case addressDown = "address_down"

        // Apps and services.
        case appDown = "app_down"
        case appDegraded = "app_degraded"
        case appRejected = "app_rejected"
        case appMissing = "app_missing"
        case serviceDown = "service_down"

        // Sites and the web server.
        case releaseBehind = "release_behind"
        case releasePort = "release_port"
        case releaseDamaged = "release_damaged"
        case siteFolder = "site_folder"
        case filesSkipped = "files_skipped"
        case webPort = "web_port"
        case accessLog = "access_log"
        case certificate
        case visitFailed = "visit_failed"
        case appVisitFailed = "app_visit_failed"

        // Settings.
        case settingsFile = "settings_file"
        case editRefused = "edit_refused"
        case settingsRemoved = "settings_removed"
        case settingsConflict = "settings_conflict"
        case settingsBehind = "settings_behind"
        case settingsDiffer = "settings_differ"
        case settingsDamaged = "settings_damaged"
        case stateLost = "state_lost"
        case stateRepaired = "state_repaired"
        case sharedFile = "shared_file"

        // The way from the Internet.
        case tunnelDown = "tunnel_down"
        case tunnelDegraded = "tunnel_degraded"
        case publicAddress = "public_address"
        case dnsProvider = "dns_provider"
        case dnsName = "dns_name"
        case dnsFailover = "dns_failover"
        case nodeOffline = "node_offline"
        case publicDown = "public_down"
        case homeSync = "home_sync"
        case homeCertificate = "home_certificate"

        // Work that one node does for all.
        case source
        case mirror
        case mirrorExposed = "mirror_exposed"
        case backup
        case backupKey = "backup_key"
        case appStateLost = "app_state_lost"
        case restoreFailed = "restore_failed"
        case update
        case updateSlots = "update_slots"
        case alertDelivery = "alert_delivery"
        case heartbeat

        // A node's hardware.
        case undervoltage
        case heat
        case cardFull = "card_full"
        case cardFailing = "card_failing"
        case cardReadOnly = "card_read_only"

        // New versions.
        case updateFeed = "update_feed"
        case updateAvailable = "update_available"

        // Advice.
        case updating
        case drained
        case joinRequest = "join_request"
        case awaitingAdmission = "awaiting_admission"
        case foreignTraffic = "foreign_traffic"
        case nameTaken = "name_taken"
        case nodeLimited = "node_limited"
        case appStopped = "app_stopped"
        case appStateUnsaved = "app_state_unsaved"
        case backupInconsistent = "backup_inconsistent"
        case pagesClosed = "pages_closed"
        case netlifyRules = "netlify_rules"
        case siteContent = "site_content"
        case settingUnused = "setting_unused"
        case releaseConflict = "release_conflict"
        case changeConflict = "change_conflict"
        case settingsTrial = "settings_trial"
        case portForwarding = "port_forwarding"
        case dnsRecord = "dns_record"
        case homeAddress = "home_address"
        case homeDuplicate = "home_duplicate"
        case restoreWaiting = "restore_waiting"

        // A condition that only a newer version knows.
        case unknown

        /// The value for a code of a newer version.
        public static let fallback = unknown
    }
}
