internal import ControlAPI
public import Settings

/// The configuration that commands use: this node's file combined with the cluster's settings, without their secrets.
///
/// Edits of the file that the daemon hasn't read yet count as made, so that they can be checked before a reload.
public struct EffectiveSettings: Sendable {
    /// The configuration. It is the file's alone if the cluster's settings are unknown.
    public let configuration: Configuration
    /// Nil if the cluster's settings are unknown.
    let preview: SettingsPreview?
    /// Whether the node has stored settings that this user can't get, or that are damaged.
    private(set) var areStoredSettingsUnreadable = false

    /// Asks the running daemon, or else reads the stored settings. Nil if the file is invalid.
    /// - Parameters:
    ///   - socket: The control socket, if it isn't the one in the file.
    ///   - asksDaemon: False if it is known that no daemon answers.
    public init?(_ file: Configuration.LoadResult, name: String?, socket: String? = nil, asksDaemon: Bool = true) {
        guard let own = file.configuration else { return nil }
        let request = SettingsRequest.preview(.init(file.text ?? "", name: name ?? "bramble.toml"))
        // An older daemon refuses the request, and has no stored settings.
        let client = ControlClient(path: socket ?? file.controlSocket, timeout: request.timeout)
        var preview = asksDaemon ? (try? client.send(request))?.preview : nil
        if preview == nil {
            do {
                let store = try NodeFiles(directory: own.node.dataDirectory).loadSettings()
                preview = store.map { SettingsPreview(file: file, store: $0) }
            } catch {
                areStoredSettingsUnreadable = true
            }
        }
        (self.preview, configuration) = (preview, preview?.configuration(with: file) ?? own)
    }

    /// What `bramble check` says about the file and the cluster's settings.
    var findings: [Finding] {
        let subject = "cluster settings"
        guard let preview else {
            let finding = Finding.warning(
                subject, "they can't be read here, so only those in the file are checked", unaffected: "the daemon",
                advice: "Use sudo. If that doesn't help, `bramble status` says more.")
            return areStoredSettingsUnreadable ? [finding] : []
        }
        return preview.errors.map {
            .problem(
                subject, "an edit of the file conflicts with them: \($0)", unaffected: "the settings in force",
                advice: "Correct the file. `bramble config show` lists the cluster's settings.")
        }
            + preview.outOfDateLines.map {
                .warning(
                    subject, $0,
                    advice: "Correct the line. If you remove it and reload, the setting goes back to its default.")
            }
    }
}
