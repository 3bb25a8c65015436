import ArgumentParser
import ControlAPI
import OperatorTools

struct Pair: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pair",
        abstract: "Join nodes that have no key into one cluster.",
        discussion: """
            Nodes without a key in bramble.toml find each other and agree on one. This ends three minutes after the \
            last node has joined. After that, you let new nodes in with `bramble admit`. `bramble status` shows the \
            progress.

            EXAMPLES
              bramble pair open
              bramble pair close
              bramble pair join 4f1c-09aa-73d2-5b1e-88c0
            """,
        subcommands: [PairOpen.self, PairClose.self, PairJoin.self])
}

struct PairOpen: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "open", abstract: "Let nodes without a key join automatically for three minutes.",
        discussion: """
            Any machine on your network can join during this time. To let in a single node, `bramble admit` is safer.

            EXAMPLES
              bramble pair open
            """)

    @OptionGroup var pairingOptions: PairingOptions

    func run() throws { try pairingOptions.send(ChangePairing(.open)) }
}

struct PairClose: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "close", abstract: "Stop letting nodes join automatically.",
        discussion: """
            This counts for the whole cluster, no matter on which node you ran `bramble pair open`.

            EXAMPLES
              bramble pair close
            """)

    @OptionGroup var pairingOptions: PairingOptions

    func run() throws { try pairingOptions.send(ChangePairing(.close)) }
}

struct PairJoin: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Ask another cluster to take in this node and its whole cluster.",
        discussion: """
            Use this when your nodes have formed two clusters, for example because they were on two switches that \
            weren't connected yet. Run `bramble status` on a node of the other cluster to see its fingerprint, and \
            use that one here. Then run `bramble admit` on the same node within three minutes.

            The other nodes of this cluster come along. They get the other cluster's key, as with `bramble key \
            rotate`, and nodes that are away get it when they come back. They all take the other cluster's settings, \
            and their own go to `bramble config history`. So pages that are private only here become public.

            EXAMPLES
              bramble pair join 4f1c-09aa-73d2-5b1e-88c0
            """)

    @Argument(help: "The fingerprint of a node in the other cluster.")
    var fingerprint: String

    @OptionGroup var pairingOptions: PairingOptions

    func run() throws { try pairingOptions.send(ChangePairing(.join, fingerprint: fingerprint.lowercased())) }
}

struct Admit: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admit",
        abstract: "Let new nodes into this cluster.",
        discussion: """
            `bramble status` lists the nodes that ask to join, each with a fingerprint. Anyone on the network can \
            ask, under any name, so compare the fingerprint with the one that the new node itself shows: run `bramble \
            status` there. The node then gets the cluster key, encrypted so that no other machine can read it.

            The node takes this cluster's settings, and its own go to `bramble config history`. If it has private \
            pages, this command warns you, and waits a few seconds to name those that have become public.

            With several fingerprints, a wrong one doesn't stop the others, and --json prints a line for each node.

            Exit status: 0 when the key is on its way, 1 if no node is asking with one of the fingerprints, 2 if the \
            daemon on this machine can't be reached.

            EXAMPLES
              sudo bramble admit 4f1c-09aa-73d2-5b1e-88c0
              sudo bramble admit 4f1c-09aa-73d2-5b1e-88c0 d27e-61b0-3c9f-a845-07e3
            """)

    @Argument(help: .init("The whole fingerprint, as each new node shows it.", valueName: "fingerprint"))
    var fingerprints: [String]

    @OptionGroup var pairingOptions: PairingOptions

    func run() throws {
        var (seen, hasFailed) = (Set<String>(), false)
        for fingerprint in fingerprints where seen.insert(fingerprint).inserted {
            do {
                try pairingOptions.send(AdmitNode(fingerprint: fingerprint))
            } catch let code as ExitCode where code == .failure {
                hasFailed = true
            }
        }
        if hasFailed { throw ExitCode.failure }
    }
}

/// The options that the pairing commands share, with a helper that sends a request and prints the reply.
struct PairingOptions: ParsableArguments {
    @Flag(name: .long, help: "Print the result as JSON, on one line.")
    var json = false

    @OptionGroup var options: DaemonOptions

    func send(_ request: some ControlOperation<ControlReply>) throws {
        var reply = try Output.reportingErrors { try options.client.send(request) }
        if request is AdmitNode, var exposure = reply.exposure {
            awaitJoin(&exposure)
            (reply.exposure, reply.warning) = (exposure, exposure.warning)
        }
        if json { Output.writeLine(try JSONCoding.string(reply)) } else { Output.writeMessage(reply.message ?? "done") }
        if !json, let warning = reply.warning { Output.writeDiagnostic("bramble: warning: " + warning) }
    }

    /// Waits up to five seconds for the join to appear in the history, which tells what it has made public.
    private func awaitJoin(_ exposure: inout PrivatePageExposure) {
        let watch = ProgressWatch(SettingsRequest.history, on: options.client, timeout: .seconds(5))
        while !watch.isOverdue, let history = try? watch.next().history {
            if exposure.update(from: history) { return }
        }
    }
}
