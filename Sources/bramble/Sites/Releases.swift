import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools
import Settings
import Wire

struct Releases: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "releases",
        abstract: "List the versions of your site, or remove one.",
        discussion: """
            Each time you publish, your site gets a new release. The last ten are kept on every node, so you can go back \
            to any of them with `bramble rollback`. A site that you publish with --site keeps four.

            EXAMPLES
              bramble releases
              bramble releases --json
              bramble releases remove 7
              bramble releases publish 3fa9c1d2
              bramble releases preview 3fa9c1d2
              bramble releases open
              bramble releases download site.zip
              bramble releases --site blog.example.org
            """,
        subcommands: [List.self, Remove.self, Publish.self, Preview.self, Open.self, Download.self],
        defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the releases, the current one first.")

        @Flag(name: .long, help: "Print the list as JSON, on one line.")
        var json = false

        @OptionGroup var siteOption: SiteOption

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let report = try options.client.requireStatus()
            let releases = try releases(in: report)
            if json { return Output.writeLine(try JSONCoding.string(releases)) }
            Output.write(ReleaseTable(releases, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        }

        private func releases(in report: StatusReport) throws -> [ReleaseStatus] {
            guard let host = siteOption.site else { return report.site.releases ?? [] }
            if let hostStatus = report.site.hosts?.first(where: { $0.name == host.description }) {
                return hostStatus.releases
            }
            Output.writeDiagnostic(
                "bramble: \(host) has no site of its own. `bramble sites` lists those that have one.")
            throw ExitCode(1)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a release and its files from every node.",
            discussion: """
                For files that should never have been public. The current release can't be removed: publish another one \
                first. Nodes that are off remove it when they come back.

                EXAMPLES
                  bramble releases remove 7
                """)

        @Argument(help: "The release's number, or the first digits of its ID.")
        var release: String

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var siteOption: SiteOption

        @OptionGroup var options: DaemonOptions

        func run() throws {
            try options.execute(
                RemoveRelease(release: release, site: siteOption.site), json: json, defaultMessage: "removed")
        }
    }
}

extension Releases {
    struct Publish: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "publish",
            abstract: "Publish a draft, exactly as it is.",
            discussion: """
                `bramble publish --draft` makes a draft, and `bramble releases` lists those that there are.

                Exit status: as for `bramble rollback`.

                EXAMPLES
                  bramble releases publish 3fa9c1d2
                """)

        @Argument(help: "The first digits of the draft's ID.")
        var draft: String

        @OptionGroup var siteOption: SiteOption

        @OptionGroup var waitOptions: WaitOptions

        @OptionGroup var options: DaemonOptions

        func run() throws { try ChangeMonitor(waitOptions, options).activate(draft, of: siteOption.site) }
    }

    struct Open: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "open",
            abstract: "Make pages public that stay closed because they were private.",
            discussion: """
                When you remove a path's protection, it stays closed in earlier releases and drafts, so that a rollback \
                shows nothing by accident. This opens it in one release. Paths that have a password now keep it.

                EXAMPLES
                  bramble releases open
                  bramble releases open 5 --path /family
                """)

        @Argument(help: "The release's number, or the first digits of its ID. Default: the live one.")
        var release: String?

        @Option(name: .long, help: "Open only this path.")
        var path: String?

        @OptionGroup var siteOption: SiteOption

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.change(.openPages(path: path, release: release, site: siteOption.site)) }
    }
}

struct Rollback: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rollback",
        abstract: "Go back to an earlier version of your site, on all nodes.",
        discussion: """
            Without a number, this goes back to the release before the current one. The old version gets a new number, so \
            you can undo this in the same way.

            Exit status: 0 when the old version is live on every node, 1 if there is no such release, 2 if the daemon on \
            this machine can't be reached, 3 if it takes longer than --timeout (the nodes carry on).

            EXAMPLES
              bramble rollback
              bramble rollback 5
              bramble rollback --site blog.example.org
            """)

    @Argument(help: "The release's number, or the first digits of its ID. Default: the one before the current release.")
    var release: String?

    @OptionGroup var siteOption: SiteOption

    @OptionGroup var waitOptions: WaitOptions

    @OptionGroup var options: DaemonOptions

    func run() throws { try ChangeMonitor(waitOptions, options).activate(release, of: siteOption.site) }
}

extension ChangeMonitor {
    /// Activates a release or draft, and waits until it is live. Nil selects the release before the current one.
    fileprivate func activate(_ release: String?, of host: HostName?) throws {
        // The release of a virtual host's site is numbered only once the nodes have it, so the reply has no number to
        // wait for.
        var previousStatus: HostSiteStatus?
        if let host, !waitOptions.noWait {
            previousStatus = try send(GetStatus()).site.hosts?.first { $0.name == host.description }
        }
        let reply = try send(ActivateRelease(release: release, site: host))
        if !waitOptions.json, let message = reply.message { Output.writeMessage(message) }
        if let previousStatus { return try waitForRelease(after: previousStatus, reply: reply) }
        guard let number = reply.release, !waitOptions.noWait else {
            if waitOptions.json { Output.writeLine(try JSONCoding.string(reply)) }
            return
        }
        let result = try wait { ($0.core.isLive(release: number), $0.core.unconfirmedNodeNames(release: number)) }
        guard result.isDone else { throw reportTimeout() }
        if waitOptions.json {
            Output.writeLine(try JSONCoding.string(reply))
        } else {
            let lagging = result.value ?? []
            let missing = lagging + (reply.missing ?? []).filter { !lagging.contains($0) }
            let suffix = missing.isEmpty ? "." : " that can be reached. Not yet on \(missing.joined(separator: ", "))."
            Output.writeMessage("Release \(number) is live on every node\(suffix)")
        }
    }

    /// Waits until a host's current release has a higher number than in `previousStatus`.
    private func waitForRelease(after previousStatus: HostSiteStatus, reply: ControlReply) throws {
        let previousNumber: UInt64 = previousStatus.releases.first { $0.isCurrent }?.number ?? 0
        let result = try wait { report -> (Bool, ReleaseStatus?) in
            let site = report.site.hosts?.first { $0.name == previousStatus.name }
            let current = site?.releases.first { $0.isCurrent }
            return ((current?.number ?? 0) > previousNumber, current)
        }
        guard result.isDone, let current = result.value, let number = current.number else { throw reportTimeout() }
        if waitOptions.json { return Output.writeLine(try JSONCoding.string(reply)) }
        let nodes = HumanFormat.count(current.nodes.count, "node")
        Output.writeMessage("Release \(number) of \(previousStatus.name) is live on \(nodes).")
    }
}
