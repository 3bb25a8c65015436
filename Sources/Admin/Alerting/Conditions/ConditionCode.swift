package import Registry

extension Condition {
    /// The kind of a problem. The raw values are in JSON, in metrics and in records, so they never change.
    public struct Code: ExtensibleEnum {
        private final class Storage: Sendable {
            let definition: ConditionDefinition

            init(_ definition: ConditionDefinition) { self.definition = definition }
        }

        /// The name in JSON, metrics and records.
        public let rawValue: String
        private let storage: Storage

        /// The codes that the features declare.
        package static let features = FeatureRegistry<Self>()
        /// All codes. Conditions of the same severity are listed in this order.
        public static let allCases = order.sorted(catalog + features.elements, by: \.rawValue)
        /// The value for a code of a newer version.
        public static let fallback = unknown
        private static let byRawValue = Dictionary(allCases.map { ($0.rawValue, $0) }) { first, _ in first }

        /// Declares a code. In `title` and `recovery`, % stands for the subject's name.
        public init(
            _ rawValue: String, _ severity: Condition.Severity, _ page: Fix.Page, _ title: String,
            of subjectKind: ConditionDefinition.SubjectKind? = nil, fix: Fix.Action = .open, delay: Int = 1,
            traits: ConditionDefinition.Traits = [], causes: [Self] = [], ownCauses: [Self] = [],
            recovery: String? = nil
        ) {
            self.rawValue = rawValue
            storage = Storage(
                ConditionDefinition(
                    severity: severity, delayFactor: delay, traits: traits, page: page, action: fix,
                    subjectKind: subjectKind, causes: causes, ownCauses: ownCauses, title: title, recovery: recovery))
        }

        /// Returns the code with this name; nil if only a newer version knows it.
        public init?(rawValue: String) {
            guard let code = Self.byRawValue[rawValue] else { return nil }
            self = code
        }

        /// What all conditions with this code have in common.
        public var definition: ConditionDefinition { storage.definition }

        private static let order: ListOrder = [
            "offline", "isolated", "home_gone", "node_gone", "node_hangs", "not_serving", "no_node_serves",
            "network_fault", "bad_link", "interface_down", "duplicate_card", "old_version", "key_problem",
            "system_notice", "node_fault", "hook_failed", "no_lease", "address_conflict", "mac_conflict",
            "address_unusable", "address_down", "app_down", "app_degraded", "app_rejected", "app_missing",
            "service_down", "release_behind", "release_port", "release_damaged", "site_folder", "files_skipped",
            "web_port", "access_log", "certificate", "visit_failed", "app_visit_failed", "settings_file",
            "edit_refused", "settings_removed", "settings_conflict", "settings_behind", "settings_differ",
            "settings_damaged", "state_lost", "state_repaired", "shared_file", "tunnel_down", "tunnel_degraded",
            "public_address", "dns_provider", "dns_name", "dns_failover", "node_offline", "public_down", "home_sync",
            "home_certificate", "*", "backup", "backup_key", "app_state_lost", "restore_failed", "alert_delivery",
            "heartbeat", "undervoltage", "heat", "card_full", "card_failing", "card_read_only", "updating", "drained",
            "join_request", "awaiting_admission", "foreign_traffic", "name_taken", "node_limited", "app_stopped",
            "app_state_unsaved", "backup_inconsistent", "pages_closed", "netlify_rules", "site_content",
            "setting_unused", "release_conflict", "change_conflict", "settings_trial", "port_forwarding", "dns_record",
            "home_address", "home_duplicate", "restore_waiting", "unknown",
        ]
    }
}
