internal import ArgumentParser
internal import Containers
internal import ControlAPI
internal import OperatorTools
internal import Settings

/// `bramble app update`
struct AppUpdateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "update",
        abstract: "Fetch the latest version of an app's image, and run it on all nodes.",
        discussion: """
            One node asks the registry what the image's tag points to now. If that is new, the nodes change to it one after \
            the other, as for `bramble app publish`. The app keeps its folder and its volumes.

            Exit status: 0 when all nodes run it, 1 if it can't be fetched or doesn't answer, 2 if the daemon on this \
            machine can't be reached, 3 if it takes longer than --timeout (the nodes carry on).

            EXAMPLES
              bramble app update whoami
            """)

    @Argument(help: "The app's name in the settings.", transform: Pasted.name)
    var name: String

    @Flag(name: .long, help: "Don't wait until the nodes run it.")
    var noWait = false

    @Option(name: .long, help: .init("How long to wait, in seconds.", valueName: "seconds"))
    var timeout = 3600

    @OptionGroup var options: SettingsOptions

    func validate() throws {
        guard (1...86400).contains(timeout) else { throw ValidationError("--timeout must be from 1 to 86400 seconds.") }
    }

    func run() throws {
        let client = RolloutMonitor.client(for: options.daemon)
        let previous = try RolloutMonitor.app(name, in: client.requireStatus()).release
        let update = try options.daemon.send(UpdateImage(app: name))
        if noWait {
            return options.json
                ? Output.writeLine(try JSONCoding.string(update))
                : Output.writeMessage("The nodes look for a new version.")
        }
        let (image, release) = try wait(for: update.request, client)
        if let problem = image.problem {
            if options.json { try Output.writeJSON(image, failure: problem) }
            throw Output.report(ValidationError(problem))
        }
        if release == previous, !options.json { Output.writeMessage("\(image.reference) hasn't changed.") }
        try RolloutMonitor(name: name, previousRelease: previous, timeout: timeout, json: options.json, client: client)
            .waitForRollout(release ?? "")
    }

    /// Shows the download, and returns the image and the app's release once the request has a result.
    private func wait(for request: UInt64, _ client: ControlClient) throws -> (ImageStatus, String?) {
        let watch = ProgressWatch(GetStatus(), on: client, timeout: .seconds(timeout))
        defer { watch.line.clear() }
        while !watch.isOverdue {
            let report = try watch.requireStatus()
            guard let image = report[.images]?.first(where: { $0.app == name }) else {
                throw Output.report(ValidationError("\(name) no longer has an image."))
            }
            let isBusy = [.pulling, .building].contains(image.state)
            if image.finishedRequest ?? 0 >= request, !isBusy {
                return (image, try RolloutMonitor.app(name, in: report).release)
            }
            if isBusy { watch.line.show(TerminalText.escape(image.text)) }
        }
        let failure = "not done after \(timeout) s. The nodes carry on; `bramble status` shows the progress."
        throw Output.report(ValidationError(failure), code: 3)
    }
}
