/// The Unix socket over which commands pass sites to the daemon.
public enum PublishSocket {
    /// Returns the publish socket's path for a daemon's control socket, by default `/run/bramble/publish.sock`.
    public static func path(forControlSocket control: String) -> String {
        let defaultName = "control.sock"
        guard control == defaultName || control.hasSuffix("/" + defaultName) else { return control + ".publish" }
        return control.dropLast(defaultName.count) + "publish.sock"
    }
}
