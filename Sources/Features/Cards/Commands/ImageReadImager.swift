internal import ArgumentParser
internal import OperatorTools

/// The hidden `image read-imager` command, which `/usr/lib/bramble/take-imager` runs when a card boots.
struct ImageReadImager: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "read-imager", abstract: "Read the settings that Raspberry Pi Imager has written to a card.",
        discussion: "It writes the files that result from them to a folder, and prints what was used and ignored.",
        shouldDisplay: false)

    @Argument(help: "The folder where the card's first partition is mounted. It is only read.")
    var boot: String

    @Argument(help: "An empty folder for the result.")
    var folder: String

    @Flag(name: .long, help: "The card has run Bramble before, so the host name doesn't rename its cluster.")
    var inUse = false

    func run() throws {
        try Output.reportingErrors {
            for line in try ImagerStaging.stage(boot: boot, in: folder, isInUse: inUse) { Output.writeLine(line) }
        }
    }
}
