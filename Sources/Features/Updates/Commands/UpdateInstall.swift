internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct UpdateInstall: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Install a new system on all cards, one after the other. The word `install` is optional.",
        usage: "bramble update [<options>] [<bundle>]",
        discussion: """
            Each node finishes its requests, installs the bundle into its other slot, and restarts. The other nodes \
            check it. If it fails, it goes back, the update stops, and the version is blocked.

            The update continues if you stop this command, or if this Pi restarts. `bramble update status` shows how \
            far it is, and `bramble help update` lists the other commands. A node that was installed from the \
            package gets its updates from apt instead.

            \(Update.exitStatusHelp)

            EXAMPLES
              sudo bramble update bramble.raucb
              sudo bramble update https://example.org/bramble.raucb
              sudo bramble update --yes --json
              ssh root@pi-oak.local bramble update - < bramble.raucb
            """)

    @Argument(help: "A .raucb file, its URL, or - for standard input. Default: what the setting update.from offers.")
    var bundle: String?

    @Flag(name: .long, help: "Install it even if its version is blocked, and lift the block.")
    var retry = false

    @OptionGroup var rollout: Update.RolloutOptions

    func validate() throws {
        if bundle == "-", isatty(STDIN_FILENO) == 1 {
            throw ValidationError("A bundle can't come from a terminal. Add `< FILE`, and use ssh without -t.")
        }
    }

    func run() throws {
        var request = StartUpdate(url: bundle.flatMap { StartUpdate.isURL($0) ? $0 : nil })
        if let problem = request.problem ?? bundle.flatMap(StartUpdate.mistake(inName:)) {
            throw Output.report(ValidationError("\(problem). Nothing was changed."))
        }
        try rollout.requireSlots()
        if let bundle, request.url == nil { request.digest = try upload(bundle) }
        request.retries = retry
        try rollout.start(request)
    }

    private func upload(_ path: String) throws -> String {
        let descriptor = try FileUpload.open(path)
        defer { close(descriptor) }
        if !rollout.options.json { Output.writeMessage("Reading and verifying the bundle. This can take minutes.") }
        do throws(PublishClient.Failure) {
            let reply = try FileUpload.send(descriptor, with: BundleUpload(), to: rollout.options.daemon) {
                try JSONCoding.decode(BundleUpload.Reply.self, from: $0.utf8)
            }
            if let digest = reply.update?.digest { return digest }
            throw .failed(TerminalText.escape(reply.error ?? ""))
        } catch {
            throw error.report()
        }
    }
}
