internal import HomeRecords
internal import Outside
internal import Wire

/// What one check has found out about a public name, and the verdict that follows.
package struct PublicEvidence: Sendable {
    /// Whether visitors from the Internet get through.
    package enum Verdict: Hashable, Sendable {
        case works, unknown
        /// With the reason, in full sentences.
        case down(String)

        package var problem: String? { if case .down(let reason) = self { reason } else { nil } }
        var state: VisitorAddress.State { self == .works ? .works : self == .unknown ? .unknown : .down }
    }

    /// Where the name leads.
    enum Route: Hashable, Sendable {
        /// Nothing that could be checked: the resolver doesn't answer, or gives the LAN a private address.
        case unknown
        /// The resolver works, and has no address for it.
        case nowhere
        /// `isOwn` tells whether it is this home's address; nil if that isn't known.
        case address(SocketAddress, isOwn: Bool?)
    }

    var route = Route.unknown
    /// The result of this node's request.
    var outcome = VisitRequest.Outcome.unreachable
    /// Whether this home or a linked one has answered it.
    var hasArrived = false
    /// Whether a proxy has shown a certificate for another name.
    var hasWrongCertificate = false
    /// What a linked home gets at this home's address.
    var remote = ProbeResult.notProbed
    /// Whether the settings say that the name leads here, or it has worked before.
    var isExpected = false
    /// Whether a request from this node has arrived before, so that the router or the proxy is known to pass it.
    var hasArrivedBefore = false
    var hasProxy = false
    /// Whether Bramble writes the name's record, and resolvers get what it writes.
    var mustPointHome = false

    var verdict: Verdict {
        switch route {
        case .unknown: .unknown
        case .nowhere: isExpected ? .down("The name has no address. Check it at your DNS provider.") : .unknown
        case .address(let address, isOwn: true?): ownVerdict(address)
        case .address(let address, let isOwn): otherVerdict(address, isForeign: isOwn == false)
        }
    }

    private func ownVerdict(_ address: SocketAddress) -> Verdict {
        let down = Verdict.down(
            "Requests to \(address) don't get to your Pis. Check that your router forwards port \(address.port).")
        if remote != .notProbed { return remote.hasArrived ? .works : isExpected ? down : .unknown }
        // A request from inside passes no IPv6 firewall.
        guard address.ip.isIPv4 else { return .unknown }
        return hasArrived ? .works : hasArrivedBefore ? down : .unknown
    }

    private func otherVerdict(_ address: SocketAddress, isForeign: Bool) -> Verdict {
        if hasArrived {
            return hasWrongCertificate
                ? .down("The certificate at \(address) is for another name, or has expired.") : .works
        }
        let isSuspect = hasArrivedBefore || isExpected && isForeign
        let advice = "Check the name's DNS record, and your router, proxy or tunnel."
        guard case .answered(let answer, _, _) = outcome else {
            return isSuspect ? .down("Nothing answers at \(address), where the name points. \(advice)") : .unknown
        }
        let foreign = Verdict.down("Another server answers at \(address), where the name points. \(advice)")
        switch answer.status {
        // A proxy may ask for a sign-in, or refuse programs.
        case 300..<400, 401, 403, 429:
            return isForeign && hasArrivedBefore && mustPointHome && !hasProxy ? foreign : .unknown
        case 500... where isSuspect || hasProxy:
            return .down("The server at \(address) answers with error \(answer.status). \(advice)")
        // A proxy may hide `/.bramble/`.
        default:
            let isWrong = hasProxy ? hasArrivedBefore : isSuspect
            return isWrong ? foreign : .unknown
        }
    }
}
