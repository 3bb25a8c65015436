internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct Image: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "image",
        abstract: "Prepare the card image before you flash it.",
        discussion: "You flash the same image onto every card, so what you put on the image is on every card.",
        subcommands: [ImageCustomize.self, ImageReadImager.self])
}

struct ImageCustomize: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "customize",
        abstract: "Put your cluster key, Wi-Fi, SSH keys and floating address on the card image.",
        discussion: """
            TARGET is the unpacked image, a card's device, or the folder where the first partition of a flashed card \
            is mounted. Everything is checked before anything is written. You can run this again to change something: \
            only what you name is replaced. For an image you need mtools (`sudo apt install mtools`), but not root.

            You are asked for the Wi-Fi passphrase on the terminal, or you give it in a file. Only the key that WPA \
            and WPA2 make from it is stored, so a network that only allows WPA3 won't work.

            Exit status: 0 if everything was written, 1 if something went wrong. Then nothing was changed, unless the \
            message lists changed files: each file is replaced in one step, but not all of them together.

            EXAMPLES
              bramble image customize bramble-….img --key new --address 192.168.1.250
              bramble image customize bramble-….img --ssh-key ~/.ssh/id_ed25519.pub
              bramble image customize bramble-….img --time-zone Europe/Berlin
              bramble image customize /media/$USER/BRAMBLE --wifi Home --country DE
              bramble image customize bramble-….img --remove wifi --remove ssh-keys
            """)

    @Argument(help: "The image (.img), a card's device, or the folder where the card's first partition is mounted.")
    var target: String

    @Option(
        name: .long,
        help: .init(
            "The cluster key: `new` makes one if there is none yet. You can also give a key that you have, but "
                + "--key-file is safer: your shell remembers what you type, and other users of this computer can see it.",
            valueName: "new|key"))
    var key: String?

    @Option(
        name: .long,
        help: .init(
            "A file with the cluster key, such as another bramble.toml; - for standard input.", valueName: "file")
    )
    var keyFile: String?

    @Option(
        name: .long,
        help: .init(
            "A file with public SSH keys. You can log in as root with any of them. Repeat the option for more files.",
            valueName: "file"))
    var sshKey: [String] = []

    @Option(name: .long, help: .init("The name of the Wi-Fi network that all nodes join.", valueName: "name"))
    var wifi: String?

    @Option(
        name: .long, help: .init("A file with the Wi-Fi passphrase; - for standard input.", valueName: "file"))
    var passphraseFile: String?

    @Option(
        name: .long,
        help: .init("The country that you are in, as two letters, such as DE (ISO 3166).", valueName: "country"))
    var country: String?

    @Option(
        name: .long,
        help: .init(
            "A floating address, or `auto` to ask the router for one. Repeat the option for more addresses.",
            valueName: "address"))
    var address: [String] = []

    @Option(
        name: .long,
        help: .init(
            "The time zone for the lights' quiet hours, such as Europe/Berlin. Default: UTC.", valueName: "zone")
    )
    var timeZone: String?

    @Option(
        name: .long,
        help: .init(
            "Remove this from the card before anything else is written. Repeat the option to remove more.",
            valueName: "part"))
    var remove: [CardPart] = []

    @Flag(name: .long, help: "Print what was written as JSON, on one line.")
    var json = false

    func validate() throws {
        if key != nil, keyFile != nil { throw ValidationError("Use --key or --key-file, not both.") }
        if keyFile == "-", passphraseFile == "-" {
            throw ValidationError("--key-file and --passphrase-file can't both read standard input.")
        }
        if (wifi == nil) != (country == nil) {
            throw ValidationError(
                "Use --wifi and --country together: the country decides which channels are allowed.")
        }
        if wifi == nil, passphraseFile != nil { throw ValidationError("--passphrase-file only works with --wifi.") }
        if key == nil, keyFile == nil, sshKey.isEmpty, wifi == nil, address.isEmpty, timeZone == nil, remove.isEmpty {
            throw ValidationError(
                "Say what to change: --key, --key-file, --ssh-key, --wifi, --address, --time-zone or --remove.")
        }
    }

    func run() async throws {
        let customization: CardCustomization
        do throws(FileEditError) { customization = try makeCustomization() } catch {
            throw Output.report(FileEditError("\(error) Nothing was changed."))
        }
        let report: CardReport
        do throws(FileEditError) { report = try await customization.apply(to: target) } catch {
            throw Output.report(error)
        }
        if json { Output.writeLine(try JSONCoding.string(report)) } else { Output.write(report.text) }
    }

    /// Builds the customization from the options, reading the files that they name.
    private func makeCustomization() throws(FileEditError) -> CardCustomization {
        var customization = CardCustomization()
        customization.partsToRemove = Set(remove)
        customization.addresses = address
        if let keyFile { customization.key = .text(try InputFile.readText(keyFile)) }
        if let key { customization.key = key == "new" ? .new : .text(key) }
        if let timeZone { try customization.setTimeZone(named: timeZone) }
        for file in sshKey { try customization.addSSHKeys(try InputFile.readText(file), file: file) }
        if let wifi, let country {
            try customization.setWiFi(ssid: wifi, country: country) { () throws(FileEditError) in
                if let passphraseFile {
                    try InputFile.readSingleLine(passphraseFile)
                } else {
                    try PassphrasePrompt.readWiFiPassphrase(for: wifi)
                }
            }
        }
        return customization
    }
}

extension CardPart: ExpressibleByArgument {}
