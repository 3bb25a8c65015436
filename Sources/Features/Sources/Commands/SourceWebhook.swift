internal import ArgumentParser
internal import ControlAPI
internal import OperatorTools

struct SourceWebhook: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "webhook",
        abstract: "Show the address and the secret of a source's webhook, and make them if there are none.",
        discussion: """
            With a webhook, the cluster fetches a push at once. It works with GitHub, Gitea, Forgejo and GitLab, if they \
            can reach your site. This needs root.

            EXAMPLES
              sudo bramble source webhook main-site
              sudo bramble source webhook main-site --new
              sudo bramble source webhook main-site --remove
            """)

    @Argument(help: "The source's name, or its site. Default: the only source.")
    var name: String?

    @Flag(name: .long, help: "Replace the secret. The old one stops working.")
    var new = false

    @Flag(name: .long, help: "Remove the webhook. The source is still polled.")
    var remove = false

    @OptionGroup var options: SettingsOptions

    func validate() throws { if new, remove { throw ValidationError("Use either --new or --remove.") } }

    func run() throws {
        let source = try SourceCommand.resolve(name, options)
        var report = try options.daemon.send(GetWebhook(name: source))
        if new || remove || report.secret == nil {
            _ = try options.fetch(\.change, remove ? report.removal : report.renewal)
            report = try options.daemon.send(GetWebhook(name: source))
        }
        try options.print(report, as: Self.text)
    }

    static func text(of report: WebhookReport) -> String {
        guard let secret = report.secret else {
            return "The source \(report.source) has no webhook. It is still polled.\n"
        }
        return """
            Add a webhook for pushes in the settings of your repository:

              URL     \(report.url)
              Secret  \(secret)

            If your git host reaches your site at another address, put that before \(report.path).

            """
    }
}
