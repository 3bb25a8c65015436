internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Settings
internal import Synchronization
internal import Wire

/// Finds out on the worker whether the home's Internet connection is down.
///
/// While all is well, it only resolves the name of one ``OutsideServer`` per interval. After a failure, the home is
/// offline if the resolver and all those servers are silent, so one dead server isn't enough. A peer that does get
/// answers takes over the worker's role.
final class OfflineJob: Job {
    /// Why the home needs the Internet. Without a reason, nothing is checked.
    private struct Reasons: Equatable {
        var hasServers: Bool
        var hasOtherHomes = false
    }

    private let context: any FeatureContext
    private let reasons: LatestValue<Reasons>
    private let isOffline = Atomic(false)
    private let dns = DNSClient(timeout: .seconds(2))
    /// The last known address of each server, so that it can be asked while the resolver is down.
    private let addresses = Mutex<[String: IPAddress]>([:])

    /// The conditions that a dead connection causes.
    private static let symptoms = Set(Condition.Code.allCases.filter { $0.definition.causes.contains(.offline) })
    /// How long a peer must be online while the worker isn't. The worker needs less to notice that the line is back.
    private static let takeoverDelay = Duration.seconds(15)

    init(_ context: any FeatureContext) {
        self.context = context
        reasons = LatestValue(Reasons(hasServers: Self.hasServers(context.node.view.configuration)))
    }

    private static func hasServers(_ configuration: Configuration) -> Bool {
        !OutsideServer.all(configuration, homes: []).isEmpty || !configuration.ingress.connectors.isEmpty
    }

    var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.self) { [reasons] configuration in
                reasons.update { $0.hasServers = Self.hasServers(configuration) }
            }
        ]
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        guard isOffline.load(ordering: .relaxed), let node = view.node else { return [] }
        guard context.changes.worker.runsJobs else {
            return [
                node.condition(
                    .nodeOffline, "Only this Pi is offline. Check its gateway, and your router's rules for it.")
            ]
        }
        let message =
            "Nothing on the Internet answers. Your own network still gets the site. Check your router and its line."
        let names = context.sites.visitorNames(on: node)
        let isPublic = names.publicNames.contains(where: names.mustBePublic) || !names.ingress.connectors.isEmpty
        return [Condition(.offline, message: message).with(\.severity, isPublic ? .outage : .risk)]
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await stored in self.context.homes.stored.values() {
                    self.reasons.update { $0.hasOtherHomes = stored.linked?.others.isEmpty == false }
                }
            }
            await reasons.run(forEach: { $0.hasServers || $0.hasOtherHomes ? true : nil }) { _ in await self.watch() }
        }
    }

    private func watch() async {
        defer { isOffline.store(false, ordering: .relaxed) }
        var (hasHadRouter, round) = (false, 0)
        var last: (servers: [OutsideServer], symptoms: [Condition.Code], at: Instant)?
        var onlineSince: Instant?
        while await sleepUnlessCancelled(.seconds(2)) {
            let (view, now) = (context.node.view, MonotonicClock.now())
            let servers = OutsideServer.all(view.configuration, homes: context.homes.linked?.others ?? [])
            // The route ends with the DHCP lease.
            hasHadRouter = hasHadRouter || !DefaultGateway.all().isEmpty
            guard hasHadRouter, let node = view.node else {
                isOffline.store(false, ordering: .relaxed)
                continue
            }
            guard context.changes.worker.runsJobs else {
                await checkAsPeer(node, servers, onlineSince: &onlineSince)
                continue
            }
            let codes = context.reports.conditions(at: now)?.own.map(\.code) ?? []
            let (symptoms, wasOffline) = (codes.filter(Self.symptoms.contains), isOffline.load(ordering: .relaxed))
            if !wasOffline, let last, last.servers == servers, last.symptoms == symptoms,
                last.at.duration(to: now) < VisitorJob.interval
            {
                continue
            }
            let named = servers.map(\.host).filter { IPAddress($0) == nil }
            let due = last?.servers != servers || named.isEmpty ? named : [named[round % named.count]]
            (last, round) = ((servers, symptoms, now), round + 1)
            let isResolving = wasOffline ? false : await resolve(due)
            var isSilent = !codes.contains(.isolated) && (!isResolving || !symptoms.isEmpty)
            // The far end of a tunnel, or a home that dials this one, can't be asked.
            let hasLostPeer = symptoms.contains(.tunnelDown) || symptoms.contains(.homeGone)
            if isSilent { isSilent = await areSilent(servers, hasLostPeer: hasLostPeer) }
            isOffline.store(isSilent && !Task.isCancelled, ordering: .relaxed)
        }
    }

    /// Tests this node's connection while the worker is offline, or since this node was offline as the worker.
    private func checkAsPeer(_ node: NodeSnapshot, _ servers: [OutsideServer], onlineSince: inout Instant?) async {
        let isWorkerOffline = context.peers.conditions.contains { $0.code == .offline }
        guard isWorkerOffline || isOffline.load(ordering: .relaxed), await !areSilent(servers, hasLostPeer: true)
        else { return onlineSince = nil }
        isOffline.store(false, ordering: .relaxed)
        let now = MonotonicClock.now()
        onlineSince = onlineSince ?? now
        guard let since = onlineSince, since.duration(to: now) >= Self.takeoverDelay, node.isServing else {
            return
        }
        onlineSince = nil
        let claim = WorkerClaim(node.session.node)
        context.changes.post { $0.write(claim, to: WorkerClaim.key) }
    }

    /// Whether the answers show a dead connection. `servers` tells for each server whether it has answered.
    static func isOffline(resolverAnswers: Bool, servers: [Bool], hasLostPeer: Bool) -> Bool {
        !resolverAnswers && !servers.contains(true) && (hasLostPeer || !servers.isEmpty)
    }

    /// Refreshes `addresses`, and returns whether the resolver has answered.
    private func resolve(_ hosts: [String]) async -> Bool {
        await hosts.concurrentMap { host in
            guard let found = try? await self.dns.addresses(of: host) else { return false }
            self.addresses.withLock { $0[host] = found.first }
            return true
        }.allSatisfy { $0 }
    }

    private func areSilent(_ servers: [OutsideServer], hasLostPeer: Bool) async -> Bool {
        if await dns.reachesInternet(
            above: servers.compactMap { IPAddress($0.host) == nil ? HostName($0.host) : nil }.first)
        {
            return false
        }
        // A public resolver that reports a failure, or refuses, is still reachable.
        async let resolvers = DNSClient.systemResolvers.filter(\.ip.isPublic).concurrentMap {
            await VisitRequest.isReachable($0)
        }
        let answers = await servers.concurrentMap { server -> Bool? in
            guard let ip = IPAddress(server.host) ?? self.addresses.withLock({ $0[server.host] }) else { return false }
            return ip.isPublic ? await VisitRequest.isReachable(SocketAddress(ip: ip, port: server.port)) : nil
        }
        return Self.isOffline(
            resolverAnswers: await resolvers.contains(true), servers: answers.compactMap { $0 },
            hasLostPeer: hasLostPeer)
    }
}
