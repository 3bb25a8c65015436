public import Settings
public import Wire

/// The daemon's reply to a ``ControlOperation``. Its ``line`` also has the output of an operation with an `Output` type.
public struct ControlReply: Codable, Hashable, Sendable {
    /// Whether the request succeeded.
    public var ok: Bool
    /// The error message of a failed request.
    public var error: String?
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
    /// Whether a browser may set the first password, if requested.
    @Boxed public var setup: SetupReport?
    /// The number of an `identify` request that another node hasn't confirmed yet. `GetIdentifyResult` takes it.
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
    /// The private pages that a join may make public.
    @Boxed public var exposure: PrivatePageExposure?
    /// What the user should know although the request succeeded, in full sentences.
    public var warning: String?
    var output: OperationOutput?

    enum CodingKeys: String, CodingKey {
        case ok, error, message, node, key, release, missing, setup, pending, settings,
            settingsTable, rejection, setting, history, change, preview, sshKeys, exposure, warning
    }

    /// The reply of a node that takes no requests at the moment.
    public static let unavailable = failure("this node is starting or stopping. Try again, or ask another one")

    /// Makes a success reply.
    public static func success(_ message: String? = nil) -> ControlReply { ControlReply(ok: true, message: message) }

    /// Makes a failure reply.
    public static func failure(_ error: String) -> ControlReply { ControlReply(ok: false, error: error) }
}
