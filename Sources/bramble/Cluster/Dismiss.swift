import ArgumentParser
import ControlAPI
import OperatorTools

struct Dismiss: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dismiss",
        abstract: "Hide advice that you don't need, on all nodes.",
        discussion: """
            `bramble status` shows this command below each piece of advice. A problem that affects visitors, \
            redundancy or data can't be dismissed. The exception is app_state_lost: dismissing it gives up the apps' \
            state that is missing, and can't be undone.

            Exit status: 0 when it is done, 1 if there is no such advice, 2 if the daemon on this machine can't be \
            reached.

            EXAMPLES
              bramble dismiss name_taken
              bramble dismiss --undo name_taken
            """)

    @Argument(help: "The code of the advice.")
    var code: String

    @Flag(name: .long, help: "Show the advice again.")
    var undo = false

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @OptionGroup var options: DaemonOptions

    func run() throws {
        let request: any ControlOperation<ControlReply> = undo ? UndismissAdvice(code: code) : DismissAdvice(code: code)
        try options.execute(request, json: json, defaultMessage: "Done.")
    }
}
