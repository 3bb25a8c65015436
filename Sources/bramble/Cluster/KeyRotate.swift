import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

struct KeyRotate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate", abstract: "Change the cluster key while the cluster runs.",
        discussion: """
            Makes a new key and sends it to every node, encrypted with the old one. When every running node has saved \
            the new key, they all start to use it. No node is lost, and the site stays up. The old key still works \
            until `bramble key drop`, so a node that is away now gets the new key if it comes back before that.

            Afterwards, put the key from `sudo bramble key show` into bramble.toml on every card.

            If somebody else has the old key and listens to your network, they get the new key, too. In that case, \
            don't use this command: put a key from `bramble key new` into bramble.toml on every card, and restart \
            every node.

            Exit status: 0 when every running node uses the new key, 1 if the change can't start or can't be saved, 2 \
            if the daemon on this machine can't be reached, 3 if it takes longer than --timeout (the nodes carry on).

            EXAMPLES
              sudo bramble key rotate
              sudo bramble key rotate --json
            """)

    @OptionGroup var waitOptions: WaitOptions

    @OptionGroup var options: DaemonOptions

    func run() throws {
        guard let progress = try KeyChangeMonitor(waitOptions, options).apply(RotateKey(), isDrop: false) else {
            return
        }
        guard !waitOptions.json else { return }
        if !progress.offlineNodes.isEmpty {
            Output.writeMessage(
                "\(progress.offlineNodes.joined(separator: ", ")) \(progress.offlineNodes.count == 1 ? "is" : "are") away, and will get the new key "
                    + "after coming back, unless you have dropped the old key by then.")
        }
        Output.writeMessage(
            "Next: put the key from `sudo bramble key show` into bramble.toml on every card. When no node is away, drop the "
                + "old key with `sudo bramble key drop`.")
    }
}

struct KeyDrop: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drop", abstract: "Drop the cluster's old keys on every node.",
        discussion: """
            This is the last step when you change the key: after it, the old keys no longer work. It refuses if any \
            node, running or away, doesn't have the newest key yet, because that node would be locked out.

            Exit status: 0 when every running node has dropped the old keys, 1 if it refuses or the change can't be \
            saved, 2 if the daemon on this machine can't be reached, 3 if it takes longer than --timeout (the nodes \
            carry on).

            EXAMPLES
              sudo bramble key drop
              sudo bramble key drop --force
            """)

    @Flag(name: .long, help: "Do it even if this locks out nodes that don't have the newest key.")
    var force = false

    @OptionGroup var waitOptions: WaitOptions

    @OptionGroup var options: DaemonOptions

    func run() throws {
        _ = try KeyChangeMonitor(waitOptions, options).apply(DropKeys(force: force), isDrop: true)
    }
}

/// Sends a request to rotate or drop keys, and reports the progress until it is complete.
private struct KeyChangeMonitor {
    private let waitOptions: WaitOptions
    private let monitor: ChangeMonitor

    init(_ waitOptions: WaitOptions, _ options: DaemonOptions) {
        self.waitOptions = waitOptions
        monitor = ChangeMonitor(waitOptions, options)
    }

    /// Sends the request and returns the final progress; nil if the command doesn't wait.
    func apply(_ request: some ControlOperation<ControlReply>, isDrop: Bool) throws -> KeyRotationProgress? {
        let reply = try monitor.send(request)
        if !waitOptions.json, let message = reply.message { Output.writeMessage(message) }
        guard let key = reply.key, !waitOptions.noWait else {
            if waitOptions.json { Output.writeLine(try JSONCoding.string(reply)) }
            return nil
        }
        var lastMessage: String?
        let result = try monitor.wait { report -> (Bool, KeyRotationProgress?) in
            guard let progress = KeyRotationProgress(of: key, isDrop: isDrop, in: report) else { return (false, nil) }
            let text = progress.text(isDrop: isDrop)
            if !waitOptions.json, !progress.hasFailed, lastMessage != text {
                lastMessage = text
                Output.writeMessage(text)
            }
            return (progress.hasFailed || (isDrop ? progress.isDropComplete : progress.isRotationComplete), progress)
        }
        func fail(_ failure: String, code: Int32) throws -> ExitCode {
            if waitOptions.json, let progress = result.value { try Output.writeJSON(progress, failure: failure) }
            Output.writeDiagnostic("bramble: \(failure)")
            return ExitCode(code)
        }
        guard let progress = result.value, !progress.hasFailed else {
            throw try fail(
                "this node couldn't save the change to its disk; the log says why. The cluster keeps using its current "
                    + "key.", code: 1)
        }
        guard result.isDone else {
            let names = progress.pendingNodes.isEmpty ? "the nodes" : progress.pendingNodes.joined(separator: ", ")
            throw try fail(
                "not done after \(waitOptions.timeout) s: still waiting for \(names). The cluster works as before, and the "
                    + "nodes carry on. Run `bramble status` there to see what's wrong, or stop that node: the others "
                    + "don't wait for nodes that are away.", code: 3)
        }
        if waitOptions.json { Output.writeLine(try JSONCoding.string(progress)) }
        return progress
    }
}
