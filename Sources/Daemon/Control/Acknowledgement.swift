internal import ControlAPI
internal import NodeCore
internal import Settings

/// Corrects the result of a change by what is on the nodes' disks. A change that no node has stored is a failure.
struct Acknowledgement {
    private let receipt: StorageReceipt

    private static let advice = "Free some space, or replace the card. `bramble status` shows which is needed"

    /// The error for a change of this node's own files.
    static let localFailure =
        "this node can't write to its card, so the change only lasts until it restarts. \(advice)"

    init(_ receipt: StorageReceipt) { self.receipt = receipt }

    /// Why the change wouldn't survive a power cut, and what to do; nil if a node has stored it.
    var failure: String? {
        guard receipt.stored.isEmpty else { return nil }
        let cause = receipt.failed.isEmpty ? "no card has answered in time" : Self.cannotWrite(receipt.failed)
        return "The change isn't stored, because \(cause). The running nodes keep it and try again, but a power cut "
            + "would undo it. \(Self.advice)."
    }

    /// Returns the reply to a request that has succeeded in memory.
    func reply(_ original: ControlReply, to request: any ControlOperation, hasLinkedHomes: Bool = false) -> ControlReply
    {
        var reply = original
        if request.persistence == .activation, receipt.stored.isEmpty, !receipt.silent.isEmpty {
            let cause = receipt.failed.isEmpty ? "" : ", and \(Self.cannotWrite(receipt.failed))"
            reply.message? += ". That isn't finished or stored yet\(cause)"
            return reply
        }
        if let failure { return .failure(failure) }
        // The command, or the node that it was forwarded to, has named these already.
        let named = reply.missing ?? []
        let isNew = { (name: String) in !named.contains(TerminalText.escape(name)) }
        let change = if case .credential(let clause) = request.persistence { clause } else { String?.none }
        let failed = receipt.failed.filter(isNew)
        let unconfirmed = (receipt.silent + (change == nil ? [] : receipt.absent)).filter(isNew)
        var exceptions: [String] = []
        if !unconfirmed.isEmpty {
            let verb = unconfirmed.count == 1 ? "hasn't" : "haven't"
            exceptions.append("\(Self.list(unconfirmed)) \(verb) confirmed that yet")
        }
        if !failed.isEmpty {
            exceptions.append("\(Self.cannotWrite(failed)), so it isn't stored there. \(Self.advice)")
        }
        let exception = exceptions.joined(separator: ", and ")
        if let change {
            let everywhere = hasLinkedHomes ? " on every node of this home" : " on every node"
            reply.message = change + (exception.isEmpty ? everywhere : ", but \(exception)")
        } else if !exception.isEmpty {
            let message = reply.message ?? "The change is made."
            reply.message = message.hasSuffix(".") ? "\(message) But \(exception)." : "\(message). But \(exception)"
        }
        if request is RevokeToken, !receipt.absent.isEmpty {
            reply.message? += ". A node that is off learns of it when it meets one that has stored it"
        }
        if !exception.isEmpty { reply.missing = named + (unconfirmed + failed).map(TerminalText.escape) }
        return reply
    }

    /// Returns the outcome of a publication that has succeeded in memory.
    func outcome(_ original: PublishOutcome) -> PublishOutcome {
        if let failure { return .rejected(failure, fault: .storage) }
        var (outcome, missing) = (original, original.missing ?? [])
        let reasons =
            receipt.failed.map { ($0, "it can't write to its card") }
            + receipt.silent.map { ($0, "it hasn't confirmed that it has stored the release") }
        let added = reasons.filter { name, _ in !missing.contains { $0.hasPrefix(name + " (") } }
        missing += added.map { "\($0) (\($1))" }
        outcome.nodes = outcome.nodes.map { max(1, $0 - added.count) }
        outcome.missing = missing.isEmpty ? nil : missing
        return outcome
    }

    private static func cannotWrite(_ names: [String]) -> String {
        "\(list(names)) can't write to \(names.count == 1 ? "its card" : "their cards")"
    }

    private static func list(_ names: [String]) -> String {
        HumanFormat.list(names.sorted(by: NameOrder.isBefore).map(TerminalText.escape))
    }
}
