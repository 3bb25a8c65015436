internal import FeatureKit
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Outside
internal import Settings
internal import Wire

/// Gathers the facts for one `bramble check --outside`.
struct OutsideFactFinder: Sendable {
    private let context: any FeatureContext
    private let view: NodeView
    private let monitor: PublicAddressMonitor
    private let name: HostName?

    /// The max number of the name's other addresses that are probed.
    private static let maxForeignAddresses = 8

    /// Without a `name`, it takes the first public one in the settings.
    init(name: HostName?, monitor: PublicAddressMonitor, _ context: any FeatureContext) {
        (self.context, view, self.monitor) = (context, context.node.view, monitor)
        let configuration = view.configuration
        let home = context.homes.linked?.own.name ?? Home.defaultName
        let ownName = configuration.ingress.homeNames[home].flatMap { HostName($0) }
        // Wildcards aren't host names.
        let names =
            (configuration.ingress.dnsNames + configuration.https.names).compactMap { HostName($0) }
            + configuration.hosts.map(\.host)
        let publicName = names.first { $0.description.contains(".") && !$0.description.hasSuffix(".local") }
        self.name = name ?? publicName ?? ownName
    }

    private var configuration: Configuration { view.configuration }
    private var verifiedHTTPS: WebScheme { .verifiedHTTPS(trustRootsFile: OutsideHTTPClient.customTrustRoots) }

    func gather() async -> OutsideFacts {
        async let lookup = monitor.askAllSources()
        async let resolved = resolveName()
        var facts = await localFacts()
        var (addresses, observations) = await lookup
        let (records, resolverError) = await resolved
        (facts.records, facts.resolverError) = (records?.map(\.description), resolverError)
        // The name may have the address of another node of this home.
        if let own = addresses.ipv6, let named = records?.first(where: { $0.matches(own, prefix: 64) }),
            records?.contains(own) == false
        {
            addresses = AddressPair([named] + addresses.all)
        }
        (facts.ipv4, facts.ipv6) = (addresses.ipv4?.description, addresses.ipv6?.description)
        facts.isOnInterface = observations.contains { $0.source == .interface && $0.address == addresses.ipv4 }
        for observation in observations {
            let entry = OutsideFacts.Observation(
                source: observation.source.description, address: observation.address?.description)
            facts.observations.append(entry)
            if observation.source == .router { facts.router = entry }
        }

        let own = addresses.all
        let foreign = (records ?? []).filter { $0.isPublic && !own.contains($0) }.prefix(Self.maxForeignAddresses)
        let hasIPv6 = addresses.ipv6 != nil
        async let foreignProbes = Array(foreign).concurrentMap { await probeForeign($0, hasIPv6: hasIPv6) }
        async let remoteProbes = askOtherHomes(ProbeRequest(host: name, addresses: own))
        // A request from here passes a NAT router's forwarding, but no firewall.
        let behindNAT = facts.isOnInterface ? [] : own.filter(\.isIPv4)
        facts.probes = await ProbeRequest(host: name, addresses: behindNAT).targets.concurrentMap {
            await probe($0, $0.port == 80 ? .http : .https)
        }
        facts.probes += await remoteProbes
        facts.foreignProbes = await foreignProbes
        return facts
    }

    private func localFacts() async -> OutsideFacts {
        let floating = (view.node?.floatingAddresses ?? []).map(\.address.ip).filter { !$0.isLinkLocal }
        let listening = configuration.http.addresses.map {
            $0 == .v4(0) ? .v4(0x7F00_0001) : $0 == .v6(0, 0) ? .v6(0, 1) : $0
        }
        let ip = floating.first(where: \.isIPv4) ?? floating.first ?? listening.first ?? .v4(0x7F00_0001)
        var facts = OutsideFacts(
            name: name?.description,
            localHTTP: await probe(SocketAddress(ip: ip, port: context.service.httpPort), .http))
        let https = configuration.https
        if https.isEnabled {
            facts.localHTTPS = await probe(
                SocketAddress(ip: ip, port: https.port), name == nil ? .https : verifiedHTTPS)
            facts.expectsHTTPS =
                !https.names.isEmpty || context.service.ownCertificates != nil || https.redirectsHTTP || https.usesHSTS
        }
        facts.hasTunnel = !configuration.ingress.connectors.isEmpty
        facts.forwardsPorts = configuration.internet.forwardsPorts
        facts.forwardingProblems = monitor.forwarding?.problems ?? []
        facts.isFixed = configuration.internet.fixedAddresses.contains(where: \.isIPv4)
        facts.awaitsFirstCopy = context.homes.awaitsFirstCopy.value
        facts.otherHomes = context.homes.linked?.others.map(\.name) ?? []
        return facts
    }

    private func resolveName() async -> (records: [IPAddress]?, error: String?) {
        guard let name else { return (nil, nil) }
        do {
            return (try await DNSClient().addresses(of: name.description), nil)
        } catch {
            return (nil, error.description)
        }
    }

    private func probe(_ address: SocketAddress, _ scheme: WebScheme) async -> OutsideFacts.Probe {
        let outcome = await VisitorProbe(address: address, host: name, scheme: scheme).run()
        let homes = context.homes.linked
        let result = ProbeResult(outcome) { answer in
            view.node?.members.contains { $0.info.name == answer.node } == true
                && (answer.home == nil || answer.home == homes?.own.name)
        }
        var probe = OutsideFacts.Probe("\(address.ip)", port: address.port, result)
        if case .answered(let answer) = outcome, answer.isHealthy {
            probe.linkedHome = answer.home.flatMap { homes?.other(named: $0) }?.name
        }
        return probe
    }

    /// Probes over HTTPS and HTTP, and returns the result that says more.
    private func probeForeign(_ ip: IPAddress, hasIPv6: Bool) async -> OutsideFacts.Probe {
        guard ip.isIPv4 || hasIPv6 else { return OutsideFacts.Probe("\(ip)", port: 443, .notProbed) }
        async let plain = probe(SocketAddress(ip: ip, port: 80), .http)
        let probes = [await probe(SocketAddress(ip: ip, port: 443), verifiedHTTPS), await plain]
        return probes.first { $0.result.hasArrived || $0.linkedHome != nil }
            ?? probes.first { $0.result != .refused && $0.result != .timedOut } ?? probes[0]
    }

    private func askOtherHomes(_ request: ProbeRequest) async -> [OutsideFacts.Probe] {
        guard !request.addresses.isEmpty else { return [] }
        let answers = await (context.homes.linked?.others ?? []).concurrentMap { home -> [OutsideFacts.Probe] in
            zip(request.targets, await ask(home.id, request)).map {
                OutsideFacts.Probe("\($0.ip)", port: $0.port, $1, prober: home.name)
            }
        }
        return Array(answers.joined())
    }

    /// Retries once after a transient failure. A link can close and reconnect at any time, and for a second after a
    /// join or a rename, the cached `X-Served-From` header makes this home look like another cluster.
    private func ask(_ home: HomeID, _ request: ProbeRequest) async -> [ProbeResult] {
        var results: [ProbeResult] = []
        for delay in [Duration.zero, .seconds(1)] {
            guard await sleepUnlessCancelled(delay) else { break }
            do {
                let answer = request.results(in: try await context.links.request(.probe, request.encoded, to: home))
                // A retry that exceeds the rate limit has no results.
                if answer.contains(where: { $0 != .notProbed }) { results = answer }
                if !results.contains(.otherCluster) { break }
            } catch {
                if error != .closed { break }
            }
        }
        return results
    }
}
