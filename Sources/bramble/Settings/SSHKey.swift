import ArgumentParser
import ControlAPI
import OperatorTools

struct SSHKey: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ssh-key", abstract: "Show and change who can log in to the cards.",
        discussion: """
            These keys log in as root on every Pi that runs the card image. Pis with the package don't use them. Only \
            root may change them.

            Exit status: 0 when it's done, 1 if it can't be, 2 if the daemon on this machine can't be reached.

            EXAMPLES
              bramble ssh-key list
              bramble ssh-key add id_ed25519.pub
              bramble ssh-key remove ann@laptop
            """,
        subcommands: [List.self, Add.self, Remove.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the keys: fingerprint, type and comment.")

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.print(try options.fetch(\.sshKeys, .sshKeys), as: SettingsText.sshKeys) }
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Let the keys in a file log in to all cards.",
            discussion: """
                EXAMPLES
                  bramble ssh-key add id_ed25519.pub
                  ssh root@bramble-4f1c2d.local bramble ssh-key add - < id_ed25519.pub
                """)

        @Argument(help: "The file with the public keys, at most 64 KB; - for standard input.")
        var file: String

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let text = try Output.reportingErrors { try SharedFileInput.sshKeys(file: file) }
            try options.change(.addSSHKeys(text))
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a key from all cards, even if their files still have it.",
            discussion: """
                Whoever is logged in with it stays logged in.

                EXAMPLES
                  bramble ssh-key remove ann@laptop
                """)

        @Argument(help: "The key's fingerprint or comment. `bramble ssh-key list` shows them.")
        var key: String

        @Flag(name: .long, help: "Remove it even if it's the last one.")
        var force = false

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.change(.removeSSHKey(key, force: force)) }
    }
}
