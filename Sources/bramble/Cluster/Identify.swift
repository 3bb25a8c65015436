import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

struct Identify: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Blink a node's lights, so that you can find it on the shelf.",
        discussion: """
            You can run this on any node, for any node of the cluster. `bramble status` lists the names and IDs.

            Exit status: 0 when the node has confirmed it, 1 if the node doesn't answer or isn't known, 2 if the \
            daemon on this machine can't be reached.

            EXAMPLES
              bramble identify pi-oak
              bramble identify 3f2a --for 5min
              bramble identify pi-oak --off
            """)

    @Argument(help: "The node's name, its ID, or at least the first four digits of the ID.")
    var node: String

    @Option(
        name: .customLong("for"),
        help: .init("How long to blink, such as 60s or 5min, at most an hour. Default: 30s.", valueName: "time"),
        transform: { text in
            guard let seconds = ControlRequest.identifySeconds(text) else {
                throw ValidationError("use 1s to 60min, such as 60s or 5min.")
            }
            return seconds
        })
    var seconds: UInt16?

    @Flag(name: .long, help: "Stop blinking now.")
    var off = false

    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @OptionGroup var options: DaemonOptions

    /// Between two looks.
    private static let pauseMicroseconds: UInt32 = 100_000
    /// Longer than the daemon goes on asking the other node.
    private static let patience = Duration.seconds(10)

    func validate() throws {
        if off, seconds != nil { throw ValidationError("Use --for or --off, not both.") }
    }

    func run() throws {
        let client = options.client
        do throws(ControlClient.Failure) {
            var reply = try client.ask(.identify(node: node, seconds: off ? 0 : seconds))
            let end = ContinuousClock.now + Self.patience
            while let number = reply.pending, ContinuousClock.now < end {
                usleep(Self.pauseMicroseconds)
                reply = try client.ask(.identified(number: number))
            }
            guard reply.pending == nil else {
                throw .refused(
                    "the daemon on this machine is busy and doesn't know yet if it reached \(node). Try again")
            }
            if json {
                Output.line((try? JSONText.text(reply)) ?? "")
            } else {
                Output.say(reply.message ?? "\(node) is blinking")
            }
        } catch {
            if case .refused = error { throw Output.failure(error) }
            throw Output.failure(error, code: 2)
        }
    }
}
