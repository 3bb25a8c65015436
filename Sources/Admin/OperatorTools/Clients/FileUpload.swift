internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Settings

/// A file that a command passes to the local daemon, through its publish socket.
package enum FileUpload {
    /// Opens the file, or standard input for `-`. If that fails, prints why and throws exit code 1.
    package static func open(_ path: String) throws -> Int32 {
        let descriptor = path == "-" ? dup(STDIN_FILENO) : Glibc.open(path, O_RDONLY | O_CLOEXEC)
        if descriptor >= 0 { return descriptor }
        let code = errno
        let error = SystemError(operation: "open \(TerminalText.escape(path))", code: code)
        throw Output.report(ValidationError("\(error). Nothing was changed."))
    }

    /// Sends the open `file` with a request, and returns the reply once the daemon has read the file.
    package static func send<Reply>(
        _ file: Int32, with request: some Encodable, to daemon: DaemonOptions, decode: (String) throws -> Reply
    ) throws(PublishClient.Failure) -> Reply {
        let channel = try PublishClient.connect(to: PublishSocket.path(forControlSocket: daemon.controlPath))
        guard let request = try? JSONCoding.string(request), (try? channel.send(line: request, with: file)) != nil,
            let line = try? channel.receiveLine(), let reply = try? decode(line)
        else { throw .failed("The daemon has stopped, or is busy publishing. Nothing was changed. Try again.") }
        return reply
    }
}
