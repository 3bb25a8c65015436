internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Publishing
internal import Settings
internal import Wire

struct AppCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "app",
        abstract: "Put a program of yours on all nodes, and keep it the same everywhere.",
        discussion: """
            The program belongs to an app from your settings ([[app]]), which says where visitors find it and at which port \
            it listens.

            EXAMPLES
              bramble app publish guestbook guestbook
              bramble app update whoami
              bramble app status guestbook
              bramble app releases guestbook
              bramble app rollback guestbook
              bramble app remove guestbook
            """,
        subcommands: [Publish.self, AppUpdateCommand.self, Status.self, Releases.self, Rollback.self, Remove.self])

    /// Validates an app's name and returns its pseudo-host. An app's program is replicated as the site of that host
    /// name.
    static func pseudoHost(for name: String) throws -> HostName {
        guard let host = AppSite.host(of: name), AppSite.app(of: host) == name else {
            throw ValidationError("Write the name of an app from your settings, such as guestbook.")
        }
        return host
    }

    struct Publish: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "publish",
            abstract: "Put a program on all nodes.",
            discussion: """
                The folder needs a program called `run`, which may be a script. It finds its port in the environment variable \
                PORT, and a folder for its own data in STATE_DIRECTORY. It has a user of its own and may change nothing else.

                An app with an `image` needs no `run`. Its image may also be published here, as a file from `docker save`.

                It can also be an archive: tar (also with gzip, bzip2, xz or zstd) or zip. With -, the archive comes from \
                another command.

                The nodes change to it one after the other. If it doesn't answer on the first of them, all keep the version that \
                they had. It has a minute for that, or what start_timeout says in the settings.

                Exit status: 0 when all nodes run it, 1 if it can't be published or doesn't answer, 2 if the daemon on this \
                machine can't be reached, 3 if it takes longer than --timeout (the nodes carry on).

                EXAMPLES
                  bramble app publish guestbook guestbook
                  bramble app publish --no-wait guestbook build/guestbook
                  tar c -C guestbook . | ssh root@pi-oak bramble app publish guestbook -
                """)

        @Argument(help: "The app's name in the settings.", transform: Pasted.name)
        var name: String

        @Argument(help: "The folder or the archive with the program, or - for an archive from another command.")
        var folder: String

        @Flag(name: .long, help: "Don't wait until the nodes run it.")
        var noWait = false

        @Option(name: .long, help: .init("How long to wait, in seconds.", valueName: "seconds"))
        var timeout = 600

        @OptionGroup var options: SettingsOptions

        func validate() throws {
            _ = try AppCommand.pseudoHost(for: name)
            guard (1...86400).contains(timeout) else {
                throw ValidationError("--timeout must be from 1 to 86400 seconds.")
            }
        }

        func run() async throws {
            let host = try AppCommand.pseudoHost(for: name)
            let client = RolloutMonitor.client(for: options.daemon)
            let app = try RolloutMonitor.app(name, in: client.requireStatus())
            let (previousRelease, allApps) = (app.release, (try? client.status())?.apps ?? [])
            if let conflict = app.portConflict(among: allApps) {
                throw Output.report(ValidationError(conflict))
            }
            let package = try Output.reportingErrors { try AppPackage() }
            defer { package.remove() }
            SignalPipe.onTermination { package.remove() }
            do throws(AppPackage.Failure) { try await package.pack(folder, hasImage: app.image != nil) } catch {
                throw Output.report(error)
            }
            let publishOptions = PublishOptions(isForced: true, origin: PublishOrigin.describe(folder), site: host)
            let progressLine = ProgressLine()
            let report: PublishReport
            do throws(PublishClient.Failure) {
                // A short --timeout must not cancel the import.
                let publisher = PublishClient(
                    controlPath: options.daemon.controlPath, idleTimeout: .seconds(max(timeout, 600)))
                report = try publisher.publish(package.folder, publishOptions) {
                    progressLine.show($0.text)
                }
                progressLine.clear()
            } catch {
                progressLine.clear()
                throw error.report()
            }
            guard report.outcome.rejectionReason == nil, let release = report.outcome.release else {
                if options.json { Output.writeLine(try JSONCoding.string(PublishReportJSON(report: report))) }
                throw Output.report(ValidationError(report.outcome.rejectionReason ?? "it wasn't published"))
            }
            if noWait {
                return options.json
                    ? Output.writeLine(try JSONCoding.string(report))
                    : Output.writeMessage("The nodes change to it one after the other.")
            }
            try RolloutMonitor(
                name: name, previousRelease: previousRelease, timeout: timeout, json: options.json, client: client
            )
            .waitForRollout(String(release.prefix(8)))
        }
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show the statistics of an app, for each node and for the whole cluster.",
            discussion: """
                EXAMPLES
                  bramble app status guestbook
                  bramble app status --json guestbook
                """)

        @Argument(help: "The app's name in the settings.", transform: Pasted.name)
        var name: String

        @Flag(name: .long, help: "Print them as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let app = try RolloutMonitor.app(name, in: options.client.requireStatus())
            if json { return Output.writeLine(try JSONCoding.string(app)) }
            Output.write(AppDetailsTable(app: app, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        }
    }

    struct Releases: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "releases",
            abstract: "List the versions of a program.",
            discussion: """
                EXAMPLES
                  bramble app releases guestbook
                """)

        @Argument(help: "The app's name in the settings.", transform: Pasted.name)
        var name: String

        @Flag(name: .long, help: "Print the list as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let releases = try RolloutMonitor.app(name, in: options.client.requireStatus()).releases ?? []
            if json { return Output.writeLine(try JSONCoding.string(releases)) }
            if releases.isEmpty { return Output.writeMessage("No program is published for \(name).") }
            Output.write(ReleaseTable(releases, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        }
    }

    struct Rollback: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rollback",
            abstract: "Have all nodes run an earlier version of a program.",
            discussion: """
                EXAMPLES
                  bramble app rollback guestbook
                  bramble app rollback guestbook 3
                """)

        @Argument(help: "The app's name in the settings.", transform: Pasted.name)
        var name: String

        @Argument(help: "The version's number, or the first digits of its ID. Default: the one before.")
        var release: String?

        @Flag(name: .long, help: "Don't wait until the nodes run it.")
        var noWait = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let client = RolloutMonitor.client(for: options.daemon)
            let previousRelease = try RolloutMonitor.app(name, in: client.requireStatus()).release
            try options.daemon.execute(
                ActivateRelease(release: release, site: AppCommand.pseudoHost(for: name)), json: options.json,
                defaultMessage: "going back",
                isQuiet: options.json && !noWait)
            if noWait { return }
            // Wait until the nodes have agreed on the release to run.
            let watch = ProgressWatch(GetStatus(), on: client, timeout: .seconds(20))
            while !watch.isOverdue {
                let app = try RolloutMonitor.app(name, in: watch.requireStatus())
                if let release = app.release, release != previousRelease {
                    let monitor = RolloutMonitor(
                        name: name, previousRelease: previousRelease, timeout: 600, json: options.json, client: client)
                    return try monitor.waitForRollout(release)
                }
            }
            Output.writeDiagnostic("bramble: the nodes haven't agreed on it yet. `bramble status` shows the progress.")
            throw ExitCode(3)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Take a program off all nodes.",
            discussion: """
                The app stays in the settings. What the program has written into its own folder stays on each node, \
                unless you add --delete-state. That also works after the program or the app was removed.

                EXAMPLES
                  bramble app remove guestbook
                  sudo bramble app remove guestbook --delete-state
                """)

        @Argument(help: "The app's name in the settings.", transform: Pasted.name)
        var name: String

        @Flag(name: .long, help: "Also delete what it has stored, on all nodes. That can't be undone.")
        var deleteState = false

        @Flag(name: .long, help: "Don't ask before deleting the state.")
        var yes = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let host = try AppCommand.pseudoHost(for: name)
            let warning =
                "All Pis delete the program of \(name) and what it has stored. Only a backup can bring that back."
            if deleteState, !yes, ConfirmationPrompt.isInteractive {
                try ConfirmationPrompt.require(warning, "Delete it?")
            }
            let request: any ControlOperation<ControlReply> = deleteState ? PurgeApp(app: name) : RemoveSite(site: host)
            try options.daemon.execute(
                request, json: options.json, defaultMessage: "removed",
                timeout: deleteState ? PurgeApp.timeout * 3 : nil)
        }
    }
}
