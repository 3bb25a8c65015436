import ArgumentParser
import ControlAPI
import OperatorTools

extension Releases {
    struct Preview: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "preview",
            abstract: "Show the address of a draft.",
            discussion: """
                Anyone who has the address can see the draft.

                EXAMPLES
                  bramble releases preview 3fa9c1d2
                """)

        @Argument(help: "The first digits of the draft's ID.")
        var draft: String

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var siteOption: SiteOption

        @OptionGroup var options: DaemonOptions

        func run() throws {
            try options.execute(GetDraftURL(release: draft, site: siteOption.site), json: json, defaultMessage: "")
        }
    }

    struct Download: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "download",
            abstract: "Save a release or a draft as a zip.",
            discussion: """
                A file that exists isn't replaced. `bramble publish` takes the zip as it is.

                EXAMPLES
                  bramble releases download site.zip
                  bramble releases download --release 7 old.zip
                """)

        @Argument(help: "The file to make.")
        var file: String

        @Option(name: .long, help: "The release's number, or the first digits of its ID. Default: the current one.")
        var release: String?

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var siteOption: SiteOption

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let report = try Output.reportingErrors {
                try ReleaseClient(controlPath: options.controlPath).download(
                    release, of: siteOption.site, to: file)
            }
            json ? Output.writeLine(try JSONCoding.string(report)) : Output.writeMessage(report.text)
        }
    }
}
