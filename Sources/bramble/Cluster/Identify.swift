import ArgumentParser
import ControlAPI
import OperatorTools

struct Identify: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "identify",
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
            guard let seconds = IdentifyNode.parseSeconds(text) else {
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

    /// Longer than the daemon keeps retrying its request to the other node.
    private static let timeout = Duration.seconds(10)

    func validate() throws {
        if off, seconds != nil { throw ValidationError("Use --for or --off, not both.") }
    }

    func run() throws {
        let client = options.client
        do throws(ControlClient.Failure) {
            var reply = try client.send(IdentifyNode(node: node, seconds: off ? 0 : seconds))
            if let number = reply.pending {
                let watch = ProgressWatch(
                    GetIdentifyResult(number: number), on: client, timeout: Self.timeout, maxWait: .milliseconds(100))
                while reply.pending != nil, !watch.isOverdue { reply = try watch.next() }
            }
            guard reply.pending == nil else {
                throw .rejected(
                    "the daemon on this machine is busy and doesn't know yet if it reached \(node). Try again")
            }
            if json {
                Output.writeLine((try? JSONCoding.string(reply)) ?? "")
            } else {
                Output.writeMessage(reply.message ?? "\(node) is blinking")
            }
        } catch {
            throw error.report()
        }
    }
}
