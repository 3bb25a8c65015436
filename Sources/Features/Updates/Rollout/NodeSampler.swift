internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Outside
internal import Publishing
internal import Settings
internal import Updates
internal import Wire

/// Requests pages from the web server of a node in a trial, and from this node's own, for `Probe.compare`.
struct NodeSampler: Sendable {
    /// It allows for a Pi that is still starting its apps.
    private static let timeout = Duration.seconds(10)
    private static let loopback = IPAddress.v4(0x7F00_0001)

    /// Where a node's web server listens.
    private struct Server {
        let ip: IPAddress
        let httpPort: UInt16
        let httpsPort: UInt16
    }

    private let context: any FeatureContext

    init(_ context: any FeatureContext) { self.context = context }

    /// Takes one round of samples, and compares them.
    func examine(_ probe: Probe) async -> Updates.Finding {
        let snapshot = context.node.view
        guard let node = snapshot.node, let member = node.members.first(where: { $0.id == probe.node }) else {
            return .inconclusive
        }
        let ownID = node.session.node
        guard probe.node != ownID else { return await examineOwn(probe, SampledPage.all(snapshot, in: context)) }
        // The next update needs the connections between the nodes, too.
        guard let answer = await context.peers.output(of: GetWebAddresses(), on: probe.node, timeout: Self.timeout)
        else {
            return .unavailable("didn't answer the other nodes' requests")
        }
        guard let address = Self.address(of: member, listeningAt: answer.addresses) else {
            return examineFromAfar(probe, judge: ownID)
        }
        // Until the first publish, each card serves the placeholder of the image that it was flashed with.
        let isShared =
            node.site.served != nil
            || node.members.contains { $0.id == ownID && $0.info.release == member.info.release }
        let pages = SampledPage.all(snapshot, in: context, includesMainSite: isShared)
        let own = ownServer(snapshot)
        let other = Server(ip: address, httpPort: member.info.httpPort, httpsPort: answer.httpsPort ?? own.httpsPort)
        let before = await sample(pages, of: ownID, from: own)
        let theirs = await sample(pages, of: probe.node, from: other)
        let after = await sample(pages, of: ownID, from: own)
        return probe.compare(theirs, before: before, after: after)
    }

    /// Compares this node's answers with its releases.
    private func examineOwn(_ probe: Probe, _ pages: [SampledPage]) async -> Updates.Finding {
        var (before, sample) = (state(of: probe.node), state(of: probe.node))
        before.apps = [:]
        let snapshot = context.node.view
        let redirectsHTTP = snapshot.configuration.https.redirectsHTTP
        for (page, response) in await request(pages, from: ownServer(snapshot)) {
            sample.pages[page.key] = response.map(page.describe)
            before.pages[page.key] = page.expectation(given: response, redirectsHTTP: redirectsHTTP)
        }
        // The pages were chosen from the releases of a moment ago.
        guard pages.map(\.release) == SampledPage.all(context.node.view, in: context).map(\.release)
        else { return .inconclusive }
        return probe.compare(sample, before: before, after: before)
    }

    /// For a node whose web server has no address that another node can reach, only its own checks count.
    private func examineFromAfar(_ probe: Probe, judge: NodeID) -> Updates.Finding {
        func sample(_ node: NodeID) -> Sample {
            var sample = state(of: node)
            let isServing = context.node.view.node?.members.contains { $0.id == node && $0.info.isServing }
            sample.pages["/"] = Sample.Page(status: isServing == true ? 200 : 503, contentType: "", digest: [])
            return sample
        }
        return probe.compare(sample(probe.node), before: sample(judge), after: sample(judge))
    }

    private func ownServer(_ snapshot: NodeView) -> Server {
        Server(ip: Self.loopback, httpPort: context.service.httpPort, httpsPort: snapshot.configuration.https.port)
    }

    /// Returns the member's gossip address if its web server listens there. `addresses` is its `[http] addresses`.
    private static func address(of member: Member, listeningAt addresses: [String]) -> IPAddress? {
        guard let ip = member.address?.ip, !ip.isLinkLocal else { return nil }
        return addresses.isEmpty || addresses.contains("\(ip)") ? ip : nil
    }

    /// Returns a sample without pages, from what the node has gossiped.
    private func state(of node: NodeID) -> Sample {
        let snapshot = context.node.view
        let release = snapshot.node?.members.first { $0.id == node }?.info.release ?? 0
        return Sample(
            revision: snapshot.node?.site.served == nil ? "" : "\(release)", pages: [:],
            apps: context.service.appHealth(on: node))
    }

    private func sample(_ pages: [SampledPage], of node: NodeID, from server: Server) async -> Sample {
        let responses = await request(pages, from: server)
        var sample = state(of: node)
        for (page, response) in responses { sample.pages[page.key] = response.map(page.describe) }
        return sample
    }

    private func request(_ pages: [SampledPage], from server: Server) async -> [(SampledPage, OutsideHTTPResponse?)] {
        await pages.concurrentMap(limit: PeerLimits.maxConcurrentRequests) { page in
            let address = SocketAddress(ip: server.ip, port: page.request.isSecure ? server.httpsPort : server.httpPort)
            return (page, try? await page.request.send(to: address, timeout: Self.timeout).get())
        }
    }
}
