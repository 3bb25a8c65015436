internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct AlertCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alert",
        abstract: "Get a message when a node, a home, an app, a card or the certificate fails.",
        discussion: """
            One node sends for the whole cluster, and tries until each service has taken the message.

            EXAMPLES
              bramble alert add phone --kind ntfy
              bramble alert add heartbeat
              bramble alert list
              bramble alert test
              bramble alert remove phone
            """,
        subcommands: [Add.self, List.self, Test.self, Remove.self], defaultSubcommand: List.self)

    /// Validates a name, and returns the path of its setting. The error omits the name, which may be a misplaced URL.
    static func path(for name: String) throws -> String {
        if name == AlertTarget.heartbeatName { return "alerts.heartbeat" }
        guard AlertSettings.isValidName(name) else {
            throw ValidationError(
                "Write a name, such as phone: 1 to 24 small letters, digits and hyphens. A URL doesn't go on the "
                    + "command line: `bramble alert add NAME` asks for it.")
        }
        return "alert.\(name)"
    }

    /// Sends a test and prints the results. Throws exit code 1 if a target hasn't taken it.
    static func test(_ name: String?, _ options: SettingsOptions) throws {
        let results =
            try options.daemon.send(TestAlert(name: name), timeout: AlertTargetStatus.testTimeout).alerts
        let failure = AlertTable.failure(in: results)
        try options.print(["alerts": results], text: AlertTable.text(ofTest: results), failure: failure)
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Send alerts to a service, or replace its settings. Then send a test.",
            discussion: """
                This asks for the URL, and for the token if there is one. From standard input, it reads one on each \
                line. Telegram has only a token. The name `heartbeat` sets the URL that is requested while all is well.

                Exit status: 0 if the test has arrived, 1 if not (the settings stay), 2 if the daemon can't be reached.

                EXAMPLES
                  bramble alert add phone --kind ntfy
                  bramble alert add family --kind telegram --chat=-100123456
                  bramble alert add heartbeat < url.txt
                """)

        @Argument(help: "What you call it, such as phone; or heartbeat.", transform: Pasted.name)
        var name: String

        @Option(name: .long, help: "The service: \(AlertTarget.Kind.allCases.map(\.rawValue).joined(separator: ", ")).")
        var kind: String?

        @Option(name: .long, help: .init("The ID of the Telegram chat.", valueName: "id"))
        var chat: String?

        @Flag(name: .long, help: "Don't send a test.")
        var noTest = false

        @OptionGroup var options: SettingsOptions

        private var service: AlertTarget.Kind? { kind.flatMap(AlertTarget.Kind.init(rawValue:)) }

        func validate() throws {
            _ = try AlertCommand.path(for: name)
            if name == AlertTarget.heartbeatName {
                guard kind == nil, chat == nil else { throw ValidationError("The heartbeat has no --kind or --chat.") }
            } else if service == nil {
                let kinds = HumanFormat.list(AlertTarget.Kind.allCases.map(\.rawValue), "or")
                throw ValidationError("--kind must be \(kinds).")
            } else if (service == .telegram) != (chat != nil) {
                throw ValidationError("--kind telegram and --chat must be used together.")
            }
        }

        func run() throws {
            let value = try Output.reportingErrors { try readValue() }
            let request = SettingsRequest.set(path: try AlertCommand.path(for: name), value: value)
            if noTest { return try options.change(request) }
            let change = try options.fetch(\.change, request)
            if !options.json { Output.write(SettingsText.change(change)) }
            try AlertCommand.test(name, options)
        }

        private func readValue() throws(FileEditError) -> String {
            let entry = AlertEntry(kind: service, chat: chat ?? "")
            guard isatty(STDIN_FILENO) == 1 else {
                return try entry.value(try InputFile.readText("-").split(whereSeparator: \.isNewline).map(String.init))
            }
            var answers: [String] = []
            for prompt in entry.prompts { answers.append(try PassphrasePrompt.readPasted(prompt)) }
            return try entry.value(answers)
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the services that get alerts, and why one fails.",
            discussion: """
                EXAMPLES
                  bramble alert list
                  bramble alert list --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            try options.print(try options.daemon.client.requireStatus()[.alerts] ?? []) {
                AlertTable.text(of: $0, terminal: .detect(descriptor: STDOUT_FILENO))
            }
        }
    }

    struct Test: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test",
            abstract: "Send a test message from this node, and ping the heartbeat.",
            discussion: """
                Exit status: 0 if every service has taken it, 1 if not, 2 if the daemon can't be reached.

                EXAMPLES
                  bramble alert test
                  bramble alert test phone
                """)

        @Argument(help: "The name of one alert, or heartbeat. Default: all.", transform: Pasted.name)
        var name: String?

        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try name.map(AlertCommand.path) }

        func run() throws { try AlertCommand.test(name, options) }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Stop sending alerts to a service, or stop the heartbeat.",
            discussion: """
                EXAMPLES
                  bramble alert remove phone
                  bramble alert remove heartbeat
                """)

        @Argument(help: "The name of an alert, or heartbeat.", transform: Pasted.name)
        var name: String

        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try AlertCommand.path(for: name) }

        func run() throws { try options.change(.unset(path: try AlertCommand.path(for: name))) }
    }
}

extension AlertCommand: SecretPromptingCommand {
    static func secretAdvice(for arguments: [String]) -> String? {
        "A URL or a token doesn't go on the command line: `bramble alert add NAME` asks for it. See `bramble alert "
            + "--help`."
    }
}
