import ArgumentParser
import OperatorTools
import Settings

struct Key: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Make, show and change the cluster key.",
        discussion: "Nodes with the same key form one cluster. Anyone who has the key can join, so keep it secret.",
        subcommands: [KeyNew.self, KeyShow.self, KeyFingerprint.self, KeyRotate.self, KeyDrop.self])
}

struct KeyNew: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Make a cluster key.",
        discussion: """
            Make one key, and put it on every node of the cluster.

            EXAMPLES
              bramble key new
              bramble key new --write /etc/bramble/bramble.toml
              bramble key new --raw
            """)

    @Flag(name: .long, help: "Print only the key.")
    var raw = false

    @Option(
        name: .long,
        help: .init("Write the key into this file. An existing key is never replaced.", valueName: "file"))
    var write: String?

    func validate() throws {
        if raw && write != nil { throw ValidationError("Use --raw or --write, not both.") }
    }

    func run() throws {
        let key = KeyCommandSupport.NewKey()
        if let write {
            try Output.reportingErrors { try key.write(toFileAt: write) }
            Output.writeMessage(
                "\(write) has a new key now (fingerprint \(key.fingerprint)). Put the same key on every other node, under "
                    + "[cluster].")
        } else if raw {
            Output.writeLine(key.text)
        } else {
            Output.write(
                "Put these two lines into bramble.toml on every node (fingerprint \(key.fingerprint)):\n\n\(key.tomlSnippet)"
            )
        }
    }
}

struct KeyShow: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the cluster key, to put it on another card.",
        discussion: """
            Prints the lines for bramble.toml. You need them for a new card, or for a node that was away while you \
            changed the key. They contain the newest key that this node has. After `bramble key rotate`, that isn't \
            the key in its own bramble.toml.

            Anyone who has the key can join the cluster: don't show it to anybody, and don't mail it.

            EXAMPLES
              sudo bramble key show
              sudo bramble key show --raw | ssh pi-oak 'cat > /tmp/key'
            """)

    @Flag(name: .long, help: "Print only the key.")
    var raw = false

    @OptionGroup var options: ConfigurationOption

    func run() throws {
        let key = try Output.reportingErrors { try KeyCommandSupport.CurrentKey(of: options.loadConfiguration()) }
        guard let key else { throw Output.report(MissingKeyError()) }
        Output.writeDiagnostic(
            "bramble: this is a secret: anyone who has it can join the cluster (fingerprint \(key.fingerprint)).")
        if !key.isInFile {
            Output.writeDiagnostic(
                "bramble: bramble.toml on this node doesn't have this as its first key. Put these lines there, too.")
        }
        Output.write(raw ? key.text + "\n" : key.tomlSnippet)
    }
}

struct KeyFingerprint: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fingerprint", abstract: "Show the fingerprints of this node's keys, newest first.",
        discussion: """
            Nodes that show the same first fingerprint are in the same cluster. A fingerprint isn't secret: nobody \
            can work out the key from it.

            EXAMPLES
              bramble key fingerprint
              bramble key fingerprint --config ./bramble.toml
            """)

    @OptionGroup var options: ConfigurationOption

    func run() throws {
        let fingerprints = try Output.reportingErrors {
            try KeyCommandSupport.fingerprints(of: options.loadConfiguration())
        }
        guard !fingerprints.isEmpty else { throw Output.report(MissingKeyError()) }
        for fingerprint in fingerprints { Output.writeLine(fingerprint) }
    }
}

/// The error for a node that has no cluster key.
struct MissingKeyError: Error, CustomStringConvertible {
    var description: String { "this node has no cluster key. `bramble key new` makes one." }
}

extension ConfigurationOption {
    /// Loads the configuration. If it is invalid, prints its problems and exits with 1.
    func loadConfiguration() throws -> Configuration {
        let loadResult = file.read()
        guard let configuration = loadResult.configuration else {
            for problem in loadResult.problems { Output.writeDiagnostic("bramble: \(problem)") }
            throw ExitCode(1)
        }
        return configuration
    }
}
