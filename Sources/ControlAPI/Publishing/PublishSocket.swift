/// Where sites are handed to the daemon.
public enum PublishSocket {
    /// The path of the one that belongs to the daemon with this control socket: `/run/bramble/publish.sock`.
    public static func path(forControlSocket control: String) -> String {
        let defaultName = "control.sock"
        guard control == defaultName || control.hasSuffix("/" + defaultName) else { return control + ".publish" }
        return control.dropLast(defaultName.count) + "publish.sock"
    }
}
