import ArgumentParser
import ControlAPI
import OperatorTools

struct Resign: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resign",
        abstract: "Hand this node's floating addresses to another node, and stay in service.",
        discussion: """
            Another healthy node takes over before this one lets go. This node may take the addresses again later. If \
            you don't want that, use `bramble drain`.

            With preempt = true under [floating], the node with the highest priority would take its addresses back at \
            once. That node refuses to resign; use `bramble drain` there, too.

            Exit status: 0 when another node has the addresses, 1 if this node has none, it refuses, or no other node \
            can take over, 2 if the daemon on this machine can't be reached, 3 if it takes longer than --timeout.

            EXAMPLES
              bramble resign
              bramble resign --address 192.168.1.250
            """)

    @Option(name: .long, help: .init("Hand over only this address.", valueName: "address"))
    var address: String?

    @OptionGroup var waitOptions: WaitOptions

    @OptionGroup var options: DaemonOptions

    /// By then the daemon has abandoned a handover that no node accepted. A node that has just started serves the site
    /// before it accepts one, so the request is repeated, with exponential backoff.
    private static let firstRetry: Duration = .seconds(2)

    /// A floating address and the node that holds it now.
    private struct AddressHolder: Codable {
        var address: String
        /// The holder's node ID; nil if no node holds the address.
        var holder: String?
        /// The holder's node name.
        var name: String?
    }

    func run() throws {
        let monitor = ChangeMonitor(waitOptions, options)
        let addresses = try addressesToResign()
        let reply = try monitor.send(ResignAddress(address: address))
        if !waitOptions.json, let message = reply.message { Output.writeMessage(message) }
        guard !waitOptions.noWait else {
            if waitOptions.json { Output.writeLine(try JSONCoding.string(reply)) }
            return
        }
        let start = ContinuousClock.now
        var retryAfter = Self.firstRetry
        let result = try monitor.wait { report -> (Bool, [AddressHolder]?) in
            let holders = Self.currentHolders(addresses, in: report)
            let ownID = report.node.id
            if start.duration(to: .now) > retryAfter {
                retryAfter *= 2
                // A rejection isn't final: the address may just have moved. The next report shows that.
                for entry in holders where entry.holder == ownID {
                    _ = try? options.client.send(ResignAddress(address: entry.address))
                }
            }
            return (holders.allSatisfy { $0.holder != nil && $0.holder != ownID }, holders)
        }
        if waitOptions.json, result.isDone {
            Output.writeLine(try JSONCoding.string(result.value))
        } else if waitOptions.json {
            // An array can't have `ok` and `error`, so it goes into an object.
            try Output.writeJSON(["addresses": result.value ?? []], failure: monitor.timeoutMessage)
        } else {
            for entry in result.value ?? [] {
                Output.writeMessage(
                    "\(entry.address): " + (entry.name.map { "\($0) has it now" } ?? "no node has it yet"))
            }
        }
        if !result.isDone { throw monitor.reportTimeout() }
    }

    /// The floating addresses that this node holds and is asked to give up.
    private func addressesToResign() throws -> [String] {
        let report = try options.client.requireStatus()
        return report.floating.filter { floating in
            floating.state == .active && (address.map { floating.hasAddress($0) } ?? true)
        }.map(\.address)
    }

    private static func currentHolders(_ addresses: [String], in report: StatusReport) -> [AddressHolder] {
        report.floating.filter { addresses.contains($0.address) }.map {
            AddressHolder(address: $0.address, holder: $0.holderID, name: $0.holderName)
        }
    }
}
