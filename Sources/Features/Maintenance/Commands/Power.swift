internal import ArgumentParser
internal import OperatorTools

struct Reboot: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reboot",
        abstract: "Restart a node's machine without losing a request.",
        discussion: """
            The node hands its floating addresses to another node and finishes its requests. Then the whole machine \
            restarts, and the node serves again by itself. A node that you have drained stays out of service.

            If no other node serves the site, the site is down meanwhile. At a terminal you are asked first. A script \
            without a terminal isn't asked. The command doesn't wait: `bramble status` shows when the node is back.

            This needs root, and a node that was installed from the card image or the package.

            Exit status: 0 when the node has agreed, 1 if it refuses, isn't known, or you say no, 2 if the daemon on \
            this machine can't be reached.

            EXAMPLES
              sudo bramble reboot
              sudo bramble reboot pi-oak
              sudo bramble reboot --yes --json pi-oak
            """)

    @OptionGroup var options: PowerOptions

    func run() throws { try options.execute(.reboot, question: "Restart it anyway?") }
}

struct Poweroff: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "poweroff",
        abstract: "Switch a node's machine off without losing a request.",
        discussion: """
            The node hands its floating addresses to another node and finishes its requests. Then the whole machine \
            switches off. No command can start it again: pull its plug and put it back. It then serves again by \
            itself, unless you have drained it.

            At a terminal you are asked first. A script without a terminal isn't asked.

            This needs root, and a node that was installed from the card image or the package.

            Exit status: 0 when the node has agreed, 1 if it refuses, isn't known, or you say no, 2 if the daemon on \
            this machine can't be reached.

            EXAMPLES
              sudo bramble poweroff
              sudo bramble poweroff pi-oak
              sudo bramble poweroff --yes --json pi-oak
            """)

    @OptionGroup var options: PowerOptions

    func run() throws { try options.execute(.poweroff, question: "Switch it off?") }
}

/// The arguments of `reboot` and `poweroff`.
struct PowerOptions: ParsableArguments {
    @Argument(
        help: "The node's name, its ID, or at least the first four digits of the ID. Default: the node on this machine."
    )
    var node: String?

    @Flag(name: .shortAndLong, help: "Don't ask first, even if this takes the site down.")
    var yes = false

    @OptionGroup var options: SettingsOptions

    /// Asks `question` if there is something to warn of, and sends the request.
    func execute(_ action: PowerRequest.Action, question: String) throws {
        if !yes, ConfirmationPrompt.isInteractive,
            let warning = PowerWarning(action, of: node, in: try options.daemon.client.requireStatus())
        {
            try ConfirmationPrompt.require(warning.text, question)
        }
        try options.daemon.execute(
            PowerRequest(action, node: node), json: options.json, defaultMessage: "", timeout: PowerRequest.timeout)
    }
}
