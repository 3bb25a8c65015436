import ArgumentParser
import ControlAPI
import OperatorTools

struct Diff: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Show which files differ between two releases.",
        discussion: """
            With one release, this compares it with the current one. Without any, it shows what the current release has \
            changed.

            EXAMPLES
              bramble diff
              bramble diff 7
              bramble diff 7 9
            """)

    @Argument(help: "The older release: its number, or the first digits of its ID.")
    var before: String?

    @Argument(help: "The newer release. Default: the current one.")
    var new: String?

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @OptionGroup var siteOption: SiteOption

    @OptionGroup var options: DaemonOptions

    func run() throws {
        let difference = try Output.reportingErrors {
            try ReleaseClient(controlPath: options.controlPath).compare(before, new, of: siteOption.site)
        }
        if json { return Output.writeLine(try JSONCoding.string(difference)) }
        for line in difference.lines { Output.writeMessage(line) }
    }
}

struct Checkout: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "checkout",
        abstract: "Copy the current release into a folder.",
        discussion: """
            Use this before you edit the site folder of a node, if somebody has published on another one. Files that you \
            have changed stay as they are, and so do files that were never part of the site.

            Without a name, this updates the node's own site folder, which is the one in the settings.

            EXAMPLES
              sudo bramble checkout
              bramble checkout ~/site
              bramble checkout --site blog.example.org ~/blog
            """)

    @Argument(help: "The folder. It's made if it doesn't exist. Default: the site folder in the settings.")
    var folder: String?

    @Flag(name: .long, help: "Replace files that were changed in the folder, too.")
    var force = false

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @OptionGroup var siteOption: SiteOption

    @OptionGroup var options: DaemonOptions

    func validate() throws {
        if folder == "" { throw ValidationError("Write the path of a folder.") }
        if siteOption.site != nil && folder == nil { throw ValidationError("With --site, write the path of a folder.") }
    }

    func run() throws {
        let folder = try folder ?? options.siteFolder()
        let progressLine = ProgressLine()
        let report: CheckoutReport
        do throws(PublishClient.Failure) {
            report = try ReleaseClient(controlPath: options.controlPath).checkOut(
                to: folder, of: siteOption.site, isForced: force
            ) { files in
                progressLine.show("Copying: \(files)")
            }
            progressLine.clear()
        } catch {
            progressLine.clear()
            throw error.report()
        }
        if json { return Output.writeLine(try JSONCoding.string(report)) }
        for line in report.lines { Output.writeMessage(line) }
    }
}
