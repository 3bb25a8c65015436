internal import ControlAPI
internal import LinuxPlatform
internal import OperatorTools
internal import Settings

/// Passes the file of a restore to the local daemon, through its publish socket.
struct RestoreClient: Sendable {
    private let path: String

    /// Creates a client for the daemon whose control socket is at `controlPath`.
    init(controlPath: String) { path = PublishSocket.path(forControlSocket: controlPath) }

    /// Has the daemon read and verify the open `file`, and returns the ID of the staged file.
    func stage(_ file: Int32, key: String) throws(PublishClient.Failure) -> String {
        let channel = try PublishClient.connect(to: path)
        guard let request = try? JSONCoding.string(RestoreUpload(key: key)),
            (try? channel.send(line: request, with: file)) != nil, let line = try? channel.receiveLine(),
            let reply = try? RestoreRequest.decodeReply(line.utf8)
        else { throw .failed("The daemon has stopped, or is busy publishing. Nothing was changed. Try again.") }
        guard let id = RestoreRequest.output(of: reply)?.restore?.id else {
            throw .failed(TerminalText.escape(reply.error ?? ""))
        }
        return id
    }
}
