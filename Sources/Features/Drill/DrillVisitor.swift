internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Visitors
internal import Wire

/// Runs the visitor checks once, for a drill. They return nil if this node can't tell, and throw what has failed.
struct DrillVisitor {
    let context: any FeatureContext

    /// A drill's first floating address. IPv4 is preferred, because its holder answers peers itself.
    var address: NodeSnapshot.AddressStatus? {
        let view = context.node.view
        let all = view.node?.webAddresses(view.configuration) ?? []
        return all.first(where: \.address.ip.isIPv4) ?? all.first
    }

    /// The request for the health page at that address. No password protects it.
    var probe: VisitRequest? {
        address.map {
            let address = SocketAddress(ip: $0.address.ip, port: context.service.httpPort)
            return VisitRequest(address: address, host: nil, path: "/.bramble/health", isSecure: false)
        }
    }

    /// The probe's URL; nil unless its address is IPv4.
    var probeURL: String? { probe.flatMap { $0.address.ip.isIPv4 ? $0.url : nil } }

    func visit(_ address: String, of holder: String) async throws(Refusal) -> String? {
        guard let node = context.node.view.node, let ip = IPAddress(address), node.isFloating(ip),
            let member = node.members.first(where: { $0.id == NodeID(holder) })
        else { return nil }
        if member.id != node.session.node {
            guard context.service.isOnLink(ip), await waitForRelease(of: ip) else { return nil }
        }
        let visits = LANVisitPlan(context, node, at: MonotonicClock.now()).siteVisits(at: ip, of: member)
        let key = node.keyRing.newest.key
        let problems = await Array(visits.prefix(16)).concurrentMap { visit -> String? in
            let outcome = await visit.request.send(key: key, timeout: .seconds(4))
            return visit.isOptional && outcome.isClosed ? nil : visit.condition(for: outcome)?.details
        }
        if let problem = problems.compactMap({ $0 }).first { throw Refusal(problem) }
        return "The site works."
    }

    func visitOutside() async throws(Refusal) -> String? {
        // Only the worker has links to other homes.
        guard context.changes.worker.runsJobs, let node = context.node.view.node else { return nil }
        let names = context.sites.visitorNames(on: node)
        guard !names.publicNames.isEmpty else { return nil }
        let verdicts = await PublicChecker(context).check(names, on: node)
        // The verdict's own text has the home's public address.
        if let name = verdicts.filter({ $0.value.problem != nil }).keys.min() {
            throw Refusal("\(name) doesn't work from outside. `bramble check --outside` says more.")
        }
        return verdicts.values.contains(.works) ? "It works from outside." : nil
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
