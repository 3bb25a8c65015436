internal import ArgumentParser
internal import Glibc
internal import OperatorTools

struct BackupList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the backups on the USB stick, in the folder or in the bucket.",
        discussion: """
            The stick may be in any of the Pis. The list has the backups of other clusters, too: "key" is the \
            fingerprint of the recovery key that opens a backup.

            EXAMPLES
              sudo bramble backup list
              sudo bramble backup list --from stick --json
            """)

    @Option(
        name: .long,
        help: .init("stick, folder or bucket. Default: where backups go, or else the stick.", valueName: "place"),
        transform: NightlyRequest.Place.parse)
    var from: NightlyRequest.Place?

    @OptionGroup var options: SettingsOptions

    func run() throws {
        let request = NightlyRequest(.list, place: from)
        let listing = try options.daemon.send(request, for: \.nightly?.listing, timeout: .seconds(300))
        try options.print(listing) { NightlyText.table($0, terminal: .detect(descriptor: STDOUT_FILENO)) }
    }
}

extension NightlyRequest.Place {
    /// Parses a place from the command line.
    static func parse(_ text: String) throws -> Self {
        guard let place = Self(rawValue: text) else { throw ValidationError("Write stick, folder or bucket.") }
        return place
    }
}
