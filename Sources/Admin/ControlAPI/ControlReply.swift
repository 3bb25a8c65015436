public import Settings
public import Wire

/// The daemon's reply to a `ControlRequest`, as one line of JSON.
public struct ControlReply: Codable, Hashable, Sendable {
    /// Whether the request succeeded.
    public var ok: Bool
    /// The error message of a failed request.
    public var error: String?
    /// The status report, if requested.
    @Boxed public var status: StatusReport?
    /// The visit statistics, if requested.
    @Boxed public var visits: VisitReport?
    /// A user-facing description of what was done.
    public var message: String?
    /// The ID of the affected node, for requests that can target another node.
    public var node: String?
    /// The fingerprint of the newly generated key, or of the only remaining one.
    public var key: String?
    /// The number of the release that will go live.
    public var release: UInt64?
    /// The known nodes that haven't stored the change, and get it later; nil if there are none.
    public var missing: [String]?
    /// The tokens, if requested.
    public var tokens: [TokenStatus]?
    /// Whether a browser may set the first password, if requested.
    @Boxed public var setup: SetupReport?
    /// The result of a `restore` request.
    @Boxed public var restore: RestoreReport?
    /// The recovery key for backups, if requested.
    @Boxed public var recoveryKey: RecoveryKeyReport?
    /// The certificate report, if requested.
    @Boxed public var certificate: CertificateReport?
    /// The vitals of all nodes, if requested.
    @Boxed public var vitals: VitalsReport?
    /// The traffic of all nodes, if requested.
    @Boxed public var traffic: TrafficReport?
    /// One node's part of the traffic, for another node.
    @Boxed public var series: TrafficSeries?
    /// The events, if requested.
    @Boxed public var events: EventsReport?
    /// The facts for `bramble check --outside`, if requested.
    @Boxed public var outside: OutsideFacts?
    /// The number of an `identify` request that another node hasn't confirmed yet. Poll `identifyResult` with it.
    public var pending: UInt32?
    /// The settings in force, if requested.
    @Boxed public var settings: SettingsListing?
    /// The table of settings, if requested.
    @Boxed public var settingsTable: SettingsTable?
    /// Why a change of the settings was refused, if its values are the reason.
    @Boxed public var rejection: SettingsRejection?
    /// The value of one setting, if requested.
    @Boxed public var setting: SettingValueReport?
    /// The latest changes of the settings, newest first, if requested.
    public var history: [SettingsHistoryEntry]?
    /// What a request has changed in the settings, or would change.
    @Boxed public var change: SettingsChangeReport?
    /// The cluster's settings for a file, if requested.
    @Boxed public var preview: SettingsPreview?
    /// The cards' SSH keys, if requested.
    public var sshKeys: [SSHKeyStatus]?
    /// The linked homes, for a `home` request.
    @Boxed public var homes: HomesReport?
    /// The result of a `source` request.
    @Boxed public var source: SourceReply?
    /// The result of a `webhook` request.
    @Boxed public var webhook: WebhookReport?
    /// The results of a test of alerts.
    public var alerts: [AlertTargetStatus]?
    /// The mirrors, for a `mirror` request.
    public var mirrors: [MirrorStatus]?
    /// The log lines, if requested.
    @Boxed public var logs: LogReport?
    /// The result of a `nightly` request.
    @Boxed public var nightly: NightlyReply?
    /// The result of an `update` request.
    @Boxed public var update: UpdateReply?
    /// The support file, if requested.
    @Boxed public var support: SupportFile?
    /// The running or the latest drill, if requested.
    @Boxed public var drill: DrillReport?
    /// The code of a new invitation, which is a secret.
    public var invitationCode: String?
    /// The private pages that a join may make public.
    @Boxed public var exposure: PrivatePageExposure?
    /// What the user should know although the request succeeded, in full sentences.
    public var warning: String?

    /// Makes a success reply.
    public static func success(_ message: String? = nil) -> ControlReply { ControlReply(ok: true, message: message) }

    /// Makes a reply with a status report.
    public static func report(_ status: StatusReport) -> ControlReply { ControlReply(ok: true, status: status) }

    /// Makes a reply with visit statistics.
    public static func visits(_ visits: VisitReport) -> ControlReply { ControlReply(ok: true, visits: visits) }

    /// Makes a failure reply.
    public static func failure(_ error: String) -> ControlReply { ControlReply(ok: false, error: error) }

    /// The reply as one line of JSON, without the newline.
    public var line: String {
        get throws { try JSONCoding.string(self) }
    }
}
