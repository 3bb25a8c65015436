import ArgumentParser
import ControlAPI
import OperatorTools

struct Forget: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Remove a node that is gone for good from the cluster.",
        discussion: """
            When a node is dead, the other nodes warn you, and their lights show that one is missing. This command \
            stops the warnings. You don't need it after you have given a Pi a new card: the other nodes see from its \
            name that it replaces the old one.

            You can only forget a node that is dead or has left. If it comes back, it is a member again.

            Exit status: 0 when the node is forgotten, 1 if it is alive or isn't known, 2 if the daemon on this \
            machine can't be reached.

            EXAMPLES
              bramble forget pi-oak
              bramble forget 3f2a91bc
            """)

    @Argument(help: "The node's name, its ID, or at least the first four digits of the ID.")
    var node: String

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @OptionGroup var options: DaemonOptions

    func run() throws {
        try options.execute(ForgetNode(node: node), json: json, defaultMessage: "\(node) is forgotten")
    }
}
