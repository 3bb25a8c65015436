internal import ArgumentParser
internal import ControlAPI
internal import OperatorTools
internal import Settings
internal import SystemPackage

struct Support: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "support",
        abstract: "Write a file that helps others to find a problem in your cluster.",
        discussion: """
            The file is a zip archive with the status, the settings, the events and the log of all nodes. It has no \
            keys, passwords or tokens, and not the logs of your apps. It does have the names and addresses of your \
            nodes and sites, and what your hooks have printed. Bramble sends it nowhere.

            Exit status: 0 when the file is written, 1 if it can't be written or exists already, 2 if the daemon on \
            this machine can't be reached.

            EXAMPLES
              bramble support support.zip
              ssh root@pi-oak.local bramble support - > support.zip
            """)

    @Argument(help: "The file to write, or - for standard output.")
    var file: String

    @OptionGroup var options: SettingsOptions

    private struct Summary: Encodable {
        let file: String
        let bytes: Int
        let missing: [NodeFailure]
    }

    func validate() throws {
        if options.json, file == "-" { throw ValidationError("With --json, write the name of a file.") }
    }

    func run() throws {
        let support = try options.daemon.send(GetSupportFile(), timeout: SupportFile.timeout)
        let (bytes, name) = (support.bytes, TerminalText.escape(file))
        do { try write(bytes) } catch {
            throw Output.report(ValidationError("can't write \(name): \(error). Choose another file."))
        }
        if options.json {
            return try Output.writeJSON(Summary(file: file, bytes: bytes.count, missing: support.missing), failure: nil)
        }
        for node in support.missing { Output.writeDiagnostic("bramble: the file lacks details of \(node.text)") }
        if file != "-" { Output.writeMessage("\(name) is written. It has no keys, passwords or tokens.") }
    }

    private func write(_ bytes: [UInt8]) throws {
        if file == "-" {
            try FileDescriptor.standardOutput.writeAll(bytes)
            return
        }
        // Never follow a link or replace a file, because this often runs as root in /tmp.
        let descriptor = try FileDescriptor.open(
            file, .writeOnly, options: [.create, .exclusiveCreate], permissions: FilePermissions(rawValue: 0o644))
        try descriptor.closeAfter { _ = try descriptor.writeAll(bytes) }
    }
}
