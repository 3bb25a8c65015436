import ArgumentParser
import ControlAPI
import LinuxPlatform
import OperatorTools
import Publishing
import Settings
import Wire

struct Publish: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "publish",
        abstract: "Publish a site on all nodes.",
        discussion: """
            Run this on any node. The node copies the site to all others, and when all have it, they show it together. \
            Until then, visitors see the old site. If you stop the command before the site has been read, nothing is \
            published. After that, the nodes go on without it.

            Without a name, this publishes the node's own site folder, which is the one in the settings.

            The site can also be an archive: tar (also with gzip, bzip2, xz or zstd) or zip. With -, the archive comes \
            from another command, such as tar on your own computer.

            With --draft, all nodes get the site, but visitors still see the old one. You get an address at which you can \
            look at the new one, and the command that publishes it.

            With --site, it becomes the site of one host, such as blog.example.org. All other addresses keep the main site.

            Hidden files such as .git are left out, and so are links that lead out of the site.

            Exit status: 0 when the site is published, 1 if it can't be, 2 if the daemon on this machine can't be \
            reached.

            EXAMPLES
              bramble publish
              bramble publish public
              bramble publish site.zip
              bramble publish --draft public
              bramble publish --site blog.example.org blog
              bramble publish --json public
              tar c -C public . | ssh root@pi-oak bramble publish -
            """)

    @Argument(
        help: .init(
            "The site's folder or archive, or - for an archive from another command. Default: the site folder in the "
                + "settings.", valueName: "site"))
    var site: String?

    @Flag(name: .long, help: "Publish it even if it looks incomplete or would bring back old pages.")
    var force = false

    @Option(name: .long, help: .init("The page to show at /. Only its folder is published.", valueName: "path"))
    var startPage: String?

    @Option(name: .long, help: .init("Where the site comes from, for the list of releases.", valueName: "text"))
    var origin: String?

    @Flag(name: .long, help: "Show it only to people who have the address that this command prints.")
    var draft = false

    @Option(
        name: .customLong("site"),
        help: .init("The host that gets this as a site of its own. Default: the main site.", valueName: "host"),
        transform: HostName.parse)
    var host: HostName?

    @Flag(name: .long, help: "Publish the live site again, and use the rules of its netlify.toml from now on.")
    var netlifyRules = false

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    /// The socket of the build service, if the input must be built first. Used by the git push hook.
    @Option(name: .long, help: .hidden)
    var builder: String?

    /// With `--builder`, the settings that a push has asked for in place of those under `[git]`.
    @Option(name: .long, help: .hidden)
    var buildCommand: String?

    @Option(name: .long, help: .hidden)
    var buildFolder: String?

    @Option(name: .long, help: .hidden)
    var hugoVersion: String?

    @OptionGroup var options: DaemonOptions

    func validate() throws {
        if site == "" { throw ValidationError("Write the path of your site's folder.") }
        if netlifyRules && site != nil {
            throw ValidationError("--netlify-rules is for the live site. Leave out the folder.")
        }
        if host != nil && site == nil && !netlifyRules {
            throw ValidationError("With --site, write the path of that site's folder.")
        }
        if let app = host.flatMap(AppSite.app) {
            throw ValidationError("To publish the program of an app, run `bramble app publish \(app) FOLDER`.")
        }
        if builder != nil && site != "-" { throw ValidationError("--builder needs an archive from another command.") }
    }

    func run() throws {
        if netlifyRules { return try acceptNetlifyRules() }
        let site = try site ?? options.siteFolder()
        if let builder { try build(usingSocket: builder) }
        let client = PublishClient(controlPath: options.controlPath)
        var publishOptions = PublishOptions(
            isForced: force, isSiteFolder: self.site == nil && startPage == nil,
            path: site == "-" ? nil : RealPath.resolve(site),
            isDraft: draft, origin: origin ?? PublishOrigin.describe(site), site: host)
        publishOptions.startPage = startPage
        let progressLine = ProgressLine()
        PublishInterruptHandler.installForReading()
        var report: PublishReport
        do throws(PublishClient.Failure) {
            report = try client.publish(site, publishOptions) { progress in
                if progress.step != .reading {
                    draft
                        ? PublishInterruptHandler.installForDraftReplication()
                        : PublishInterruptHandler.installForReplication()
                }
                progressLine.show(progress.text)
            }
            progressLine.clear()
        } catch {
            progressLine.clear()
            throw error.report()
        }
        StartPageAdvice(site: site, options: publishOptions).add(to: &report)
        try show(report)
    }

    private func acceptNetlifyRules() throws {
        let publishOptions = PublishOptions(
            isForced: true, isDraft: draft, origin: origin ?? "rules of netlify.toml", site: host)
        let report = try Output.reportingErrors {
            try PublishClient(controlPath: options.controlPath).acceptNetlifyRules(publishOptions)
        }
        try show(report)
    }

    private func show(_ report: PublishReport) throws {
        if json { Output.writeLine(try JSONCoding.string(PublishReportJSON(report: report))) }
        if let refusal = report.outcome.rejectionReason {
            if !json { Output.writeDiagnostic("bramble: \(refusal)") }
            throw ExitCode(1)
        }
        if !json { for line in report.text { Output.writeMessage(line) } }
    }

    /// Builds the sources on standard input, and replaces standard input with the built site.
    private func build(usingSocket socket: String) throws {
        var settings = try options.gitSettings()
        settings.buildCommand = buildCommand ?? settings.buildCommand
        settings.folder = buildFolder ?? settings.folder
        settings.hugoVersion = hugoVersion ?? settings.hugoVersion
        let buildClient = SiteBuildClient(settings, at: socket)
        try Output.reportingErrors {
            try buildClient.run(for: host?.description ?? "", controlPath: options.controlPath)
        }
    }
}
