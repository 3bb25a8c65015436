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
        public static let allCases = beforeFeatures + features.elements + afterFeatures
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

        private static let beforeFeatures: [Self] = [
            .offline, .isolated, .homeGone, .nodeGone, .nodeHangs, .notServing, .noNodeServes, .networkFault, .badLink,
            .interfaceDown, .duplicateCard, .oldVersion, .keyProblem, .systemNotice, .nodeFault, .hookFailed, .noLease,
            .addressConflict, .macConflict, .addressUnusable, .addressDown, .appDown, .appDegraded, .appRejected,
            .appMissing, .serviceDown, .releaseBehind, .releasePort, .releaseDamaged, .siteFolder, .filesSkipped,
            .webPort, .accessLog, .certificate, .visitFailed, .appVisitFailed, .settingsFile, .editRefused,
            .settingsRemoved, .settingsConflict, .settingsBehind, .settingsDiffer, .settingsDamaged, .stateLost,
            .stateRepaired, .sharedFile, .tunnelDown, .tunnelDegraded, .publicAddress, .dnsProvider, .dnsName,
            .dnsFailover, .nodeOffline, .publicDown, .homeSync, .homeCertificate,
        ]
        private static let afterFeatures: [Self] = [
            .backup, .backupKey, .appStateLost, .restoreFailed, .alertDelivery, .heartbeat,
            .undervoltage, .heat, .cardFull, .cardFailing, .cardReadOnly, .updating,
            .drained, .joinRequest, .awaitingAdmission, .foreignTraffic, .nameTaken, .nodeLimited, .appStopped,
            .appStateUnsaved, .backupInconsistent, .pagesClosed, .netlifyRules, .siteContent, .settingUnused,
            .releaseConflict, .changeConflict, .settingsTrial, .portForwarding, .dnsRecord, .homeAddress,
            .homeDuplicate, .restoreWaiting, .unknown,
        ]
    }
}
