package import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Membership
package import NodeCore
internal import Outside
internal import Settings
package import Wire

/// Gathers the ``PublicEvidence`` for the public names, by the means of `bramble check --outside`.
package actor PublicChecker {
    /// What earlier rounds have shown about a name.
    private struct History {
        /// The port at which the last request has arrived.
        var port: UInt16?
        /// The addresses that the DNS provider has, and since when.
        var written = (addresses: [String](), since: MonotonicClock.now())
    }

    private let context: any FeatureContext
    private var histories: [HostName: History] = [:]
    /// The last lookup of this home's addresses, and the names' addresses at that time.
    private var lookup: (own: [IPAddress], targets: Set<IPAddress>, at: Instant)?
    /// The last results from a linked home.
    private var remote: (results: [SocketAddress: ProbeResult], at: Instant)?
    /// Since when this node knows that each name is down.
    private var downSince: [HostName: Instant] = [:]

    /// The job state with the names that have ever worked.
    static let knownKey = "known-names"
    /// The job state with the names that were reachable from inside the LAN.
    static let hairpinKey = "hairpin-names"
    private static let lookupLifetime = Duration.seconds(300)
    /// It leaves some of `ProbePolicy.maxRequestsPerMinute` to commands.
    private static let remoteLifetime = Duration.seconds(9)

    package init(_ context: any FeatureContext) { self.context = context }

    /// Checks all names once.
    package func check(_ names: VisitorNames, on node: NodeSnapshot) async -> [HostName: PublicEvidence.Verdict] {
        let hosts = names.publicNames
        histories = histories.filter { hosts.contains($0.key) }
        // The other home probes meanwhile, because both may have to wait for a timeout.
        let previous = remote?.results.keys.map(\.ip) ?? []
        async let asked: Void = askOtherHome(about: previous)
        let found = await hosts.concurrentMap { await self.visit($0, names, node) }
        await asked
        let isLinked = !context.homes.connected.value.isEmpty
        let targets = found.compactMap { evidence -> IPAddress? in
            guard case .address(let address, _) = evidence.route else { return nil }
            return isLinked || !evidence.hasArrived || !address.ip.isIPv4 ? address.ip : nil
        }
        let own = targets.isEmpty ? [] : await ownAddresses(for: Set(targets))
        func isOwn(_ ip: IPAddress) -> Bool? {
            own.first { $0.isIPv4 == ip.isIPv4 }.map { ip.matches($0, prefix: ip.isIPv4 ? 32 : 64) }
        }
        let ownTargets = targets.filter { isOwn($0) == true }
        if remote?.results.keys.contains(where: { !ownTargets.contains($0.ip) }) != false {
            remote = nil
            await askOtherHome(about: ownTargets)
        }
        var verdicts: [HostName: PublicEvidence.Verdict] = [:]
        // A single name of a tunnel without a record may be a leftover.
        let hasNoAddress = found.allSatisfy { $0.route == .nowhere }
        for (host, var evidence) in zip(hosts, found) {
            evidence.isExpected = hasNoAddress && names.tunneled.contains(host)
            if case .address(let address, _) = evidence.route {
                evidence.route = .address(address, isOwn: isOwn(address.ip))
                let secure = remote?.results[SocketAddress(ip: address.ip, port: 443)]
                evidence.remote = (secure?.hasArrived == true ? secure : remote?.results[address]) ?? .notProbed
            }
            verdicts[host] = judge(host, evidence, names, node)
        }
        let working = hosts.filter { verdicts[$0] == .works }
        let others = context.homes.linked?.others.map(\.name) ?? []
        let arrived = zip(hosts, found).filter { host, evidence in
            // A linked home's answer says nothing about this home's router.
            if case .answered(let answer, _, _) = evidence.outcome, others.contains(where: { $0 == answer.home }) {
                return false
            }
            return working.contains(host) && evidence.hasArrived
        }.map(\.0)
        for (key, new) in [(Self.knownKey, working), (Self.hairpinKey, arrived)] {
            await context.node.setNames(
                hosts.filter((context.node.records.names(for: key) + new).contains), for: key)
        }
        let unresolved = zip(hosts, found).filter { $1.route == .nowhere }.map(\.0)
        await context.node.setNames(unresolved, for: VisitorNames.unresolvedKey)
        return verdicts
    }

    /// Stops expecting hairpin NAT for names that are reported as down although visitors arrive. Runs on every node.
    func reviewHairpin(down: [HostName], _ names: VisitorNames) async {
        downSince = Dictionary(down.map { ($0, downSince[$0] ?? MonotonicClock.now()) }) { first, _ in first }
        let visited = downSince.filter { host, since in
            context.service.arrivals.hasArrived(isSecure: true, after: since)
                || !names.usesHTTPS(host) && context.service.arrivals.hasArrived(isSecure: false, after: since)
        }
        guard !visited.isEmpty else { return }
        await context.node.setNames(
            context.node.records.names(for: Self.hairpinKey).filter { visited[$0] == nil }, for: Self.hairpinKey)
    }

    private func judge(_ host: HostName, _ found: PublicEvidence, _ names: VisitorNames, _ node: NodeSnapshot)
        -> PublicEvidence.Verdict
    {
        var (evidence, history, now) = (found, histories[host] ?? History(), MonotonicClock.now())
        defer { histories[host] = history }
        let hasWorked = context.node.records.names(for: Self.knownKey).contains(host)
        var target: SocketAddress?
        if case .address(let address, let isOwn) = evidence.route {
            target = address
            // A name that only the tunnel has may now be meant for another program.
            evidence.hasArrivedBefore =
                names.configured.contains(host)
                && (isOwn == false ? hasWorked : context.node.records.names(for: Self.hairpinKey).contains(host))
        }
        history.port = evidence.hasArrived ? target?.port : nil
        // A home that is linked at another port has its visitors there, too.
        let ports = context.homes.linked?.own.addresses.map(\.port) ?? []
        evidence.isExpected =
            found.isExpected || hasWorked || names.mustBePublic(host) && ports.allSatisfy(ProbeRequest.ports.contains)
        evidence.hasProxy = names.hasProxy
        // Cloudflare can put its proxy in front of any record.
        switch names.ingress.dnsProvider {
        case nil, .cloudflare?: evidence.mustPointHome = false
        default: evidence.mustPointHome = names.mustBePublic(host)
        }
        let verdict = evidence.verdict
        // A tunnel says nothing about the router.
        if verdict == .works, !names.tunneled.contains(host) {
            context.service.arrivals.record(isSecure: target?.port == 443)
        }

        let view = NodeView(configuration: names.configuration, node: node)
        let managed = context.jobs.first((any DNSNameAccess).self)?.state(ofName: "\(host)", view)
        guard let (written, isProviderFailing) = managed else { return verdict }
        if !written.isEmpty, written != history.written.addresses { history.written = (written, now) }
        // Resolvers may still have the previous record.
        let isPropagating =
            !isProviderFailing
            && !written.contains { $0 == target?.ip.description }
            && history.written.since.duration(to: now) < names.ingress.dnsTTL + .seconds(15)
        return verdict.problem != nil && isPropagating ? .unknown : verdict
    }

    /// Resolves a name, and requests the health page at its first address.
    private func visit(_ host: HostName, _ names: VisitorNames, _ node: NodeSnapshot) async -> PublicEvidence {
        let dns = DNSClient(timeout: .seconds(2))
        guard let records = try? await dns.addresses(of: "\(host)") else {
            return PublicEvidence(route: await dns.reachesInternet(above: host) ? .nowhere : .unknown)
        }
        let hasIPv6 = context.service.interfaceAddresses.contains { !$0.isIPv4 && $0.isPublic }
        let usable = records.filter { $0.isPublic && ($0.isIPv4 || hasIPv6) }
        let own = context.publicAddress.watched.value
        guard let ip = usable.first(where: { $0.isIPv4 && own.contains($0) }) ?? usable.first else {
            let exists = records.isEmpty ? await dns.hasAuthoritativeAddress(host) : true
            return PublicEvidence(route: exists ? .unknown : .nowhere)
        }
        let homes = context.homes.linked?.others.map(\.name) ?? []
        let ports: [UInt16] = names.usesHTTPS(host) ? [443] : histories[host]?.port.map { [$0] } ?? [80, 443]
        let results = await ports.concurrentMap { port -> (rank: Int, evidence: PublicEvidence) in
            let address = SocketAddress(ip: ip, port: port)
            let request = VisitRequest(address: address, host: host, path: "/.bramble/health", isSecure: port == 443)
            var evidence = PublicEvidence(route: .address(address, isOwn: nil))
            evidence.outcome = await request.send(key: node.keyRing.newest.key, timeout: .seconds(4))
            guard case .answered(let answer, _, let certified) = evidence.outcome else { return (0, evidence) }
            evidence.hasArrived =
                node.members.contains { $0.info.name == answer.node } || homes.contains { $0 == answer.home }
            evidence.hasWrongCertificate =
                names.hasProxy && names.needsCertificate(host) && !host.isCovered(by: certified)
            // Browsers prefer HTTPS, which can fail at a proxy while HTTP works.
            if names.hasProxy, host.isCovered(by: certified), evidence.hasArrived || answer.status >= 500 {
                return (4, evidence)
            }
            // Port 80 of a proxy may only redirect.
            return (evidence.hasArrived ? 3 : answer.status / 100 == 3 ? 1 : 2, evidence)
        }
        return results.max { $0.rank < $1.rank }?.evidence ?? PublicEvidence()
    }

    private func ownAddresses(for targets: Set<IPAddress>) async -> [IPAddress] {
        let (watched, now) = (context.publicAddress.watched.value, MonotonicClock.now())
        guard watched.isEmpty else { return watched }
        if let lookup, targets.isSubset(of: lookup.targets), lookup.at.duration(to: now) < Self.lookupLifetime {
            return lookup.own
        }
        let own = await context.publicAddress.lookUp()
        // A name may rotate through several addresses.
        lookup = (own, targets.union((lookup?.targets ?? []).prefix(64)), now)
        return own
    }

    private func askOtherHome(about addresses: [IPAddress]) async {
        let now = MonotonicClock.now()
        if let remote, remote.at.duration(to: now) < Self.remoteLifetime { return }
        let families = [addresses.first(where: \.isIPv4), addresses.first { !$0.isIPv4 }].compactMap { $0 }
        guard let home = context.homes.connected.value.min(), !families.isEmpty else { return remote = nil }
        let request = ProbeRequest(host: nil, addresses: families)
        let reply = try? await context.links.request(.probe, request.encoded, to: home, timeout: .seconds(6))
        remote = (Dictionary(zip(request.targets, request.results(in: reply ?? []))) { first, _ in first }, now)
    }
}

extension DNSClient {
    /// Whether the resolver gets an answer from the top-level domain of `host`, for a name that it can't have cached.
    func reachesInternet(above host: HostName?) async -> Bool {
        let domain = host?.description.split(separator: ".").last ?? "com"
        return (try? await resolve("bramble-\(UInt64.random(in: 0 ... .max)).\(domain)", kind: .a)) != nil
    }
}
