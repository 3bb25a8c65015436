internal import ArgumentParser
internal import ControlAPI
internal import Deploying
internal import Glibc
internal import OperatorTools
internal import Settings
internal import Wire

struct SourceAdd: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Follow a repository or a bucket, or replace a source's settings. Then publish it.",
        discussion: """
            For an SSH address, this shows the deploy key and waits until you have added it. For a repository, it also \
            shows the address and the secret of a webhook. It asks for a token or a bucket's secret, or reads it from \
            standard input.

            Exit status: 0 if it is published or waits for its deploy key, 1 if not (the source stays), 2 if the daemon \
            can't be reached, 3 if it takes longer than --timeout.

            EXAMPLES
              sudo bramble source add https://github.com/you/blog --build hugo --folder public
              sudo bramble source add git@github.com:you/blog.git --site blog.example.org --previews '*'
              sudo bramble source add https://github.com/you/guestbook --app guestbook --token
              sudo bramble source add s3://my-site/blog --key-id AKIA123 --marker done.txt
            """)

    @Argument(help: .init("The address for `git clone`, or s3://BUCKET/PREFIX.", valueName: "address"))
    var pasted: String

    @Option(name: .long, help: "The branch to publish. Default: the repository's default branch.")
    var branch: String?

    @Option(name: .long, help: .init("The command that builds it, such as hugo.", valueName: "command"))
    var build: String?

    @Option(name: .long, help: .init("The container image that --build runs in, such as node:22.", valueName: "name"))
    var image: String?

    @Option(name: .long, help: "The folder to publish, or the one that --build makes.")
    var folder: String?

    @Option(
        name: .long,
        help: .init("The Hugo for --build. Default: the repository's, or the latest.", valueName: "version"))
    var hugoVersion: String?

    @Option(name: .long, help: .init("How long --build may take. Default: 10min.", valueName: "time"))
    var timeLimit: String?

    @OptionGroup var siteOption: SiteOption

    @Option(
        name: .long, help: .init("The app whose program it is, instead of a site.", valueName: "name"),
        transform: Pasted.name)
    var app: String?

    @Option(name: .long, help: .init("Other branches that become drafts, such as '*'.", valueName: "pattern"))
    var previews: [String] = []

    @Option(name: .long, help: .init("How often to poll. Default: 1min.", valueName: "time"))
    var interval: String?

    @Option(name: .long, help: "What you call it. Default: after its site or app.", transform: Pasted.name)
    var name: String?

    @Flag(name: .long, help: "Ask for the token of a private repository over HTTPS.")
    var token = false

    @Flag(name: .long, help: "Don't make a webhook.")
    var noWebhook = false

    @Option(name: .long, help: .init("The URL of the bucket's provider. Default: AWS.", valueName: "url"))
    var endpoint: String?

    @Option(name: .long, help: "The bucket's region.")
    var region: String?

    @Option(name: .customLong("key-id"), help: .init("The bucket's access key. Asks for its secret.", valueName: "id"))
    var keyID: String?

    @Option(name: .long, help: .init("The object that changes when the bucket is complete.", valueName: "key"))
    var marker: String?

    @OptionGroup var monitor: DeploymentMonitor

    @OptionGroup var options: SettingsOptions

    /// What `--json` prints.
    private struct Report: Encodable {
        var source: SourceStatus?
        var key: String?
        var webhook: WebhookReport?
    }

    private var bucket: PastedBucket? {
        // A bucket can also serve a repository over plain HTTP.
        guard let bucket = PastedBucket(pasted), bucket.endpoint == nil || !pasted.hasSuffix(".git") else { return nil }
        return bucket.isCertain ? bucket : nil
    }
    private var isBucket: Bool { bucket != nil }
    private var address: String { bucket.map { "s3://\($0.name)/\($0.prefix)" } ?? PastedRepository(pasted).address }
    private var sourceName: String { name ?? SourceSettings.defaultName(site: siteOption.site, app: app ?? "") }

    func validate() throws {
        guard SourceSettings.isValidName(sourceName) else {
            throw ValidationError("A name has 1 to 48 small letters, digits and hyphens, such as blog.")
        }
        guard !address.lowercased().hasPrefix("http") || !address.contains("@") else {
            throw ValidationError(
                "A user or a password doesn't go on the command line. Leave it out of the address, and add --token.")
        }
    }

    func run() throws {
        let existing = try findSource()
        if let existing { try checkReplacement(of: existing) }
        let change = SettingsRequest.set(path: "source.\(sourceName)", value: try value(replacing: existing))
        var report = Report()
        var awaitsKey = false
        if GitAddress(address)?.isSSH == true {
            // The key comes before the source, which would fail without it. So the settings are only checked here.
            if var check = SettingsUpdate(change, undoAfter: 0) {
                check.dryRun = true
                _ = try options.fetch(\.change, .update(check))
            }
            report.key = try SourceCommand.send(GetDeployKey(name: address), options).key
            awaitsKey = existing?.address != address && !showKey(report.key ?? "")
        }
        let result = try options.fetch(\.change, change)
        if existing != nil, !result.differences.isEmpty { say(SettingsText.change(result)) }
        report.source = try findSource()
        say("The source \(sourceName) publishes \(report.source?.target ?? "it").\n")
        if isBucket {
            let condition = marker.map { "\($0) is there" } ?? "it has files, and they stay the same for a minute"
            say(TerminalText.escape("It looks at \(address), and waits until \(condition)."))
        }
        if !isBucket, !noWebhook, existing?.webhook == nil { report.webhook = try makeWebhook() }
        guard !awaitsKey, !monitor.noWait else {
            return try options.print(report) { _ in
                awaitsKey
                    ? "When the key is added, run `bramble source deploy \(sourceName)`, or wait a few minutes.\n"
                    : "`bramble source list` shows the progress.\n"
            }
        }
        // A new source is built without a request.
        let deploy = DeploySource(name: sourceName)
        let request = existing == nil ? nil : try SourceCommand.send(deploy, options).source.request
        try monitor.wait(for: sourceName, request: request, options) {
            Report(source: $0, key: report.key, webhook: report.webhook)
        }
    }

    private func findSource() throws -> SourceStatus? {
        try options.daemon.client.requireStatus()[.sources]?.first { $0.name == sourceName }
    }

    /// Throws if a forgotten --site would put another repository or bucket in the place of one that works.
    private func checkReplacement(of existing: SourceStatus) throws {
        let identity = { (text: String) in
            GitAddress(text)?.identity ?? text.split(separator: "/").joined(separator: "/")
        }
        guard name == nil, existing.published != nil, identity(existing.address) != identity(address) else { return }
        let message =
            "nothing was changed, because \(existing.target) comes from \(existing.address). For another site, add "
            + "--site HOST. To replace that source, add --name \(sourceName)."
        throw Output.report(ValidationError(TerminalText.escape(message)))
    }

    /// Returns the value for `bramble config set`. Without a secret's field, the source keeps that secret.
    private func value(replacing existing: SourceStatus?) throws -> String {
        var fields: [String: String?] = [
            "branch": branch, "build": build, "folder": folder, "site": siteOption.site?.description, "app": app,
            "interval": interval, "endpoint": endpoint, "region": region, "key_id": keyID, "marker": marker,
            "time_limit": timeLimit, "hugo_version": hugoVersion, "image": image,
        ]
        fields[isBucket ? "bucket" : "repository"] = pasted
        // The token of one repository is never sent to another.
        if token || existing?.address != address { fields["token"] = token ? try readSecret("token") : "" }
        fields["secret"] = keyID == nil ? "" : try readSecret("secret of the access key")
        if noWebhook { fields["webhook_secret"] = "" }
        var table = fields.compactMapValues { $0.map(TOMLNode.string) }
        table["previews"] = .array(previews.map(TOMLNode.string))
        return TOMLNode.table(table).line
    }

    private func readSecret(_ noun: String) throws -> String {
        try PassphrasePrompt.readSecret(noun, prompt: "Paste the \(noun): ")
    }

    /// Prints the deploy key, and returns whether a person has said that it is added.
    private func showKey(_ key: String) -> Bool {
        say("Add this key to the deploy keys in the repository's settings. It needs no write access.\n\n\(key)\n")
        guard !options.json, !monitor.noWait, isatty(STDIN_FILENO) == 1 else { return false }
        Output.write("Press Enter when it is added. ")
        return readLine() != nil
    }

    private func makeWebhook() throws -> WebhookReport? {
        let unset = try options.daemon.send(GetWebhook(name: sourceName))
        _ = try options.fetch(\.change, unset.renewal)
        let webhook = try options.daemon.send(GetWebhook(name: sourceName))
        say("Bramble polls the repository. A webhook is optional, and makes it immediate.")
        say(SourceWebhook.text(of: webhook))
        return webhook
    }

    private func say(_ text: String) { if !options.json { Output.writeLine(text) } }
}
