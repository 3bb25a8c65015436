import ArgumentParser
import ControlAPI
import OperatorTools
import Settings

struct Drain: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Take a node out of service without losing a request.",
        discussion: """
            Use this before you switch a node off or work on it. The node hands its floating addresses to another \
            node, finishes the requests that it has started, and stays out of service until `bramble resume`, even \
            after a restart. Its health page answers 503, so load balancers send it no new visitors. It stays a \
            member of the cluster, and its own address still answers.

            If no other node serves the site, draining this one takes the site down. At a terminal you are asked \
            first, and nothing happens unless you say yes. A script without a terminal isn't asked.

            Without a name, this drains the node on this machine. The command waits until the node has no floating \
            address and no open requests. Where only the leader answers, it may not see another node's requests: \
            run it on that node itself. If the node that you name is off, \
            it is out of service when it comes back, and the command doesn't wait.

            With --app, only one of your apps goes out of service on that node: other nodes answer for it, and everything \
            else stays as it is. Use this to update the app on one node after the other. If no other copy is in \
            service, all drained copies still get requests, and the command says so.

            Exit status: 0 when the node is out of service, 1 if it refuses, isn't known, or you say no, 2 if the \
            daemon on this machine can't be reached, 3 if it takes longer than --timeout (the node carries on).

            EXAMPLES
              bramble drain
              bramble drain pi-oak
              bramble drain --yes
              bramble drain --app guestbook pi-oak
              bramble drain --no-wait
              bramble drain --json && sudo poweroff
            """)

    @Argument(
        help: "The node's name, its ID, or at least the first four digits of the ID. Default: the node on this machine."
    )
    var node: String?

    @Option(help: .init("Take only this app out of service on the node.", valueName: "name"), transform: Pasted.name)
    var app: String?

    @Flag(name: .shortAndLong, help: "Don't ask first, even if this takes the site down.")
    var yes = false

    @OptionGroup var waitOptions: WaitOptions

    @OptionGroup var options: DaemonOptions

    func run() throws {
        if let app {
            // The nodes exchange their in-flight counts only once a second, so wait for fresh ones.
            let earliestEnd = ContinuousClock.now + .seconds(3)
            return try ChangeMonitor(waitOptions, options).apply(
                app: app, DrainApp(app: app, node: node), successMessage: { status, id in status.drainAdvice(for: id) },
                until: { $0.state != .up && $0.requestsInFlight == 0 && ContinuousClock.now > earliestEnd })
        }
        // If the status can't be fetched, skip the prompt: the drain request will report the error.
        if !yes, ConfirmationPrompt.isInteractive, let report = try? options.client.status(),
            let warning = DrainWarning(of: node, in: report),
            !ConfirmationPrompt.confirm(warning.text, "Take it out of service anyway?")
        {
            Output.writeDiagnostic("Nothing was changed.")
            throw ExitCode(1)
        }
        try ChangeMonitor(waitOptions, options).apply(DrainNode(node: node)) { $0.isDrained }
    }
}

struct Resume: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Put a drained node back into service.",
        discussion: """
            The node can then have floating addresses again. A healthy leader keeps its address, unless you have set \
            preempt = true under [floating]. If the node is off, it is in service when it comes back.

            Exit status: 0 when the node is back in service, 1 if it refuses or isn't known, 2 if the daemon on this \
            machine can't be reached, 3 if it takes longer than --timeout.

            EXAMPLES
              bramble resume
              bramble resume pi-oak
              bramble resume --app guestbook pi-oak
            """)

    @Argument(
        help: "The node's name, its ID, or at least the first four digits of the ID. Default: the node on this machine."
    )
    var node: String?

    @Option(help: .init("Put only this app back into service on the node.", valueName: "name"), transform: Pasted.name)
    var app: String?

    @OptionGroup var waitOptions: WaitOptions

    @OptionGroup var options: DaemonOptions

    func run() throws {
        if let app {
            return try ChangeMonitor(waitOptions, options).apply(
                app: app, ResumeApp(app: app, node: node), successMessage: { _, _ in "it answers again" },
                until: { $0.state != .draining })
        }
        try ChangeMonitor(waitOptions, options).apply(ResumeNode(node: node)) { $0.isReachable && !$0.isDraining }
    }
}

/// The options of commands that wait for a change to take effect.
struct WaitOptions: ParsableArguments {
    @Flag(name: .long, help: "Don't wait until it's done.")
    var noWait = false

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @Option(name: .long, help: .init("How long to wait, in seconds.", valueName: "seconds"))
    var timeout = 60

    func validate() throws {
        guard (1...86400).contains(timeout) else { throw ValidationError("--timeout must be from 1 to 86400 seconds.") }
    }
}

/// Sends a control request, and watches the daemon's status until the change has taken effect.
struct ChangeMonitor {
    let waitOptions: WaitOptions
    private let client: ControlClient

    /// The number of consecutive reports that must show completion, because connections are counted only every 50 ms.
    private static let requiredConfirmations = 2

    init(_ waitOptions: WaitOptions, _ options: DaemonOptions) {
        self.waitOptions = waitOptions
        client = options.client
    }

    /// Sends a request. The command exits with 1 if it is rejected, and with 2 if the daemon can't be reached.
    func send<Request: ControlOperation>(_ request: Request) throws -> Request.Output {
        return try Output.reportingErrors { try client.send(request) }
    }

    /// Sends a drain or resume request for a node, and waits until `isDone`.
    func apply(_ request: some ControlOperation<ControlReply>, until isDone: (DrainProgress) -> Bool) throws {
        let reply = try send(request)
        if !waitOptions.json, let message = reply.message { Output.writeMessage(message) }
        guard let id = reply.node, !waitOptions.noWait else {
            if waitOptions.json { Output.writeLine(try JSONCoding.string(reply)) }
            return
        }
        var lastMessage: String?
        let result = try wait { report -> (Bool, DrainProgress?) in
            guard let progress = DrainProgress(of: id, in: report) else { return (false, nil) }
            if !waitOptions.json, lastMessage != progress.text {
                lastMessage = progress.text
                Output.writeMessage(progress.text)
            }
            return (isDone(progress), progress)
        }
        if waitOptions.json, let progress = result.value {
            try Output.writeJSON(progress, failure: result.isDone ? nil : timeoutMessage)
        }
        if let unheld = result.value?.unheldAddresses, !unheld.isEmpty, result.isDone {
            Output.writeDiagnostic(
                "bramble: no node has \(unheld.joined(separator: ", ")) now, because no other node in service could take over."
            )
        }
        if !result.isDone { throw reportTimeout(nodeContinues: result.value?.isReachable != false) }
    }

    /// Sends a drain or resume request for one app on a node, and waits until `isDone`. `successMessage` gets the
    /// app's final status and the node's ID.
    func apply(
        app name: String, _ request: some ControlOperation<ControlReply>, successMessage: (AppStatus, String) -> String,
        until isDone: (AppStatus.Upstream) -> Bool
    ) throws {
        let reply = try send(request)
        if !waitOptions.json, let message = reply.message { Output.writeMessage(message) }
        var finalUpstream: AppStatus.Upstream?
        var appStatus: AppStatus?
        var lastInFlight = 0
        if let id = reply.node, !waitOptions.noWait {
            let result = try wait { report -> (Bool, AppStatus.Upstream?) in
                appStatus = report.apps?.first { $0.name == name }
                // A node without the app has nothing to wait for.
                let upstream = appStatus?.upstreams.first { $0.node == id }
                if let upstream, upstream.state == .draining, upstream.requestsInFlight != lastInFlight,
                    !waitOptions.json
                {
                    lastInFlight = upstream.requestsInFlight
                    if lastInFlight > 0 {
                        Output.writeMessage(
                            "\(name) on \(upstream.name) is still answering \(HumanFormat.count(lastInFlight, "request"))"
                        )
                    }
                }
                return (upstream.map(isDone) ?? true, upstream)
            }
            if !result.isDone { throw reportTimeout() }
            finalUpstream = result.value
        }
        if waitOptions.json {
            return Output.writeLine(try finalUpstream.map { try JSONCoding.string($0) } ?? JSONCoding.string(reply))
        }
        if let finalUpstream, let appStatus {
            let message = successMessage(appStatus, finalUpstream.node)
            Output.writeMessage("\(name) on \(finalUpstream.name): \(finalUpstream.problem ?? message)")
        }
    }

    /// Watches the status until `evaluate` reports completion or the timeout expires.
    ///
    /// `evaluate` returns whether the change is complete, and a value for the caller. The result has the last such
    /// value, and `isDone` is false after a timeout.
    func wait<Value>(_ evaluate: (StatusReport) -> (Bool, Value?)) throws -> (isDone: Bool, value: Value?) {
        let watch = ProgressWatch(
            GetStatus(), on: client, timeout: .seconds(waitOptions.timeout), maxWait: .milliseconds(200))
        var confirmations = 0
        while true {
            let (isDone, value) = evaluate(try watch.requireStatus())
            confirmations = isDone ? confirmations + 1 : 0
            if confirmations == Self.requiredConfirmations { return (true, value) }
            if watch.isOverdue { return (false, value) }
        }
    }

    /// The error for a change that hasn't taken effect in time.
    var timeoutMessage: String { "not done after \(waitOptions.timeout) s." }

    /// Prints the timeout message and returns exit code 3. `nodeContinues` says that the node is still working on the
    /// change.
    func reportTimeout(nodeContinues: Bool = true) -> ExitCode {
        let hint = nodeContinues ? " The node carries on; `bramble status` shows the progress." : ""
        Output.writeDiagnostic("bramble: \(timeoutMessage)\(hint)")
        return ExitCode(3)
    }
}
