internal import ControlAPI
internal import LinuxPlatform
internal import OperatorTools
internal import Settings

/// Passes the bundle of an update to the local daemon, through its publish socket.
struct BundleClient: Sendable {
    private let path: String

    /// Creates a client for the daemon whose control socket is at `controlPath`.
    init(controlPath: String) { path = PublishSocket.path(forControlSocket: controlPath) }

    /// Has the daemon store and verify the open `file`, and returns the bundle's digest.
    func upload(_ file: Int32) throws(PublishClient.Failure) -> String {
        let channel = try PublishClient.connect(to: path)
        guard let request = try? JSONCoding.string(BundleUpload()),
            (try? channel.send(line: request, with: file)) != nil, let line = try? channel.receiveLine(),
            let reply = try? JSONCoding.decode(BundleUpload.Reply.self, from: line.utf8)
        else { throw .failed("The daemon has stopped, or is busy publishing. Nothing was changed. Try again.") }
        guard let digest = reply.update?.digest else { throw .failed(TerminalText.escape(reply.error ?? "")) }
        return digest
    }
}
