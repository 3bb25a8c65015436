internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Outside
internal import Wire

/// Runs the visitor checks once, for a drill. A successful reply without a message means that this node can't tell.
struct DrillVisitor {
    let context: JobContext

    /// A drill's first floating address. IPv4 is preferred, because its holder answers peers itself.
    static func address(_ snapshot: DaemonState.Snapshot) -> NodeSnapshot.AddressStatus? {
        let all = snapshot.node.map { LANVisitPlan.webAddresses(snapshot, $0) } ?? []
        return all.first(where: \.address.ip.isIPv4) ?? all.first
    }

    /// The request for the health page at that address. No password protects it.
    static func probe(_ snapshot: DaemonState.Snapshot) -> VisitRequest? {
        address(snapshot).map {
            let address = SocketAddress(ip: $0.address.ip, port: snapshot.httpPort)
            return VisitRequest(address: address, host: nil, path: "/.bramble/health", isSecure: false)
        }
    }

    /// The URL of `probe`; nil for IPv6, which a Content-Security-Policy can't name.
    static func browserURL(_ snapshot: DaemonState.Snapshot) -> String? {
        probe(snapshot).flatMap { $0.address.ip.isIPv4 ? $0.url : nil }
    }

    func visit(_ address: String, of holder: String) async -> ControlReply {
        let snapshot = context.daemonState.snapshot
        guard let node = snapshot.node, let ip = IPAddress(address), node.isFloating(ip),
            let member = node.members.first(where: { $0.id == NodeID(holder) })
        else { return .success() }
        if member.id != node.session.node {
            guard snapshot.trustedClients.networks.contains(where: { $0.contains(ip) }), await waitForRelease(of: ip)
            else { return .success() }
        }
        let visits = LANVisitPlan(snapshot, node, at: MonotonicClock.now()).siteVisits(at: ip, of: member)
        let key = node.keyRing.newest.key
        let problems = await Array(visits.prefix(16)).concurrentMap { visit -> String? in
            let outcome = await visit.request.send(key: key, timeout: .seconds(4))
            return visit.isOptional && outcome.isClosed ? nil : visit.condition(for: outcome)?.details
        }
        return problems.compactMap { $0 }.first.map(ControlReply.failure) ?? .success("The site works.")
    }

    func visitOutside() async -> ControlReply {
        let snapshot = context.daemonState.snapshot
        // Only the worker has links to other homes.
        guard context.daemonState.worker.value.runsJobs, let node = snapshot.node else { return .success() }
        let names = VisitorNames(snapshot, node)
        guard !names.publicNames.isEmpty else { return .success() }
        let verdicts = await PublicChecker(context).check(names, on: node)
        // The verdict's own text has the home's public address.
        if let name = verdicts.filter({ $0.value.problem != nil }).keys.min() {
            return .failure("\(name) doesn't work from outside. `bramble check --outside` says more.")
        }
        return .success(verdicts.values.contains(.works) ? "It works from outside." : nil)
    }

    /// While the address lingers on a former holder, that node would answer its own requests. Binding the socket
    /// to the device doesn't help.
    private func waitForRelease(of ip: IPAddress) async -> Bool {
        for _ in 0..<12 {
            let local = ((try? InterfaceList.current()) ?? []).flatMap(\.addresses)
            if !local.contains(where: { $0.ip == ip }) { return true }
            _ = await sleepUnlessCancelled(.milliseconds(250))
        }
        return false
    }
}
