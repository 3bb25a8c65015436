internal import LinuxPlatform
internal import Wire

/// What the node thread wants published: the addresses that this node holds, each with the interface in whose network it
/// is, and all that are the cluster's.
struct MDNSDesiredState: Hashable, Sendable {
    struct HeldAddress: Hashable, Sendable {
        var ip: IPAddress
        var interface: UInt32
    }

    var held: [HeldAddress] = []
    var floating: Set<IPAddress> = []
    /// The interfaces in whose networks those are: in others the name may be anyone's.
    var interfaces: Set<UInt32> = []
    /// Those of them in whose networks an IPv4 address is not to be said in its IPv6 form, too: one of the cluster's addresses
    /// there is an IPv6 one that the name leads to, or a member would not understand it.
    var unmappedInterfaces: Set<UInt32> = []
}

/// Decides what of the cluster's name is published now, and when to try again: pure, of what was heard and the time.
///
/// Every node watches who says the name, so that a take-over publishes it at once; the holder of a floating address says
/// it, unless a stranger does. `nextStep` is the one thing to do next, until there is none.
struct MDNSStateMachine: Sendable {
    /// Something to do.
    enum Step: Hashable, Sendable {
        /// Reach avahi-daemon, and watch over `watched`: `joined` or `missed` tells what came of it.
        case connect
        /// Have these records said: `published` or `refused` tells what came of it.
        case publish(RecordGroup)
        /// Have them said no more.
        case withdraw(AvahiClient.EntryGroup)
    }

    /// What is published and withdrawn together.
    enum RecordGroup: Hashable, Sendable {
        /// That the name has this address.
        case address(IPAddress, interface: UInt32)
        /// That there is a website, for those who browse.
        case httpService(interface: UInt32)
    }

    /// The way to avahi-daemon.
    private enum ConnectionState: Hashable, Sendable {
        case disconnected(MDNSProblem?, nextAttempt: Instant?)
        case connected(AvahiClient.ServerState)
    }

    /// The first label of the name.
    let label: String
    private let port: UInt16
    private var random: SeededGenerator
    private var desired = MDNSDesiredState()
    /// The addresses that were the cluster's at any time of this run: caches remember them for a while.
    private var clusterAddresses: Set<IPAddress> = []
    private var connection = ConnectionState.disconnected(nil, nextAttempt: .zero)
    private var reconnectBackoff = ExponentialBackoff(initialDelay: .seconds(1), maxDelay: .seconds(60))
    /// Nobody tells when there is a bus again, and to look for it costs next to nothing.
    private static let noBusBackoff = ExponentialBackoff(initialDelay: .seconds(2), maxDelay: .seconds(2))
    private var conflictBackoff = ExponentialBackoff(initialDelay: .seconds(1), maxDelay: .seconds(300))
    private var completedLookups: Set<MulticastRecordKey> = []
    private var observedRecords: Set<DiscoveredRecord> = []
    private var connectedAt: Instant?
    /// No publishing before.
    private var holdOffUntil = Instant.zero
    private var published: [RecordGroup: AvahiClient.EntryGroup] = [:]
    private var publishedSince: Instant?
    /// Why Avahi did not publish an address.
    private var publishProblem: MDNSProblem?
    /// A website that it did not: it can do without, until Avahi begins anew.
    private var rejectedServices: Set<RecordGroup> = []

    /// Pauses start afresh after a time without a dispute, or with Avahi.
    private static let (conflictResetTime, reconnectResetTime) = (Duration.seconds(600), Duration.seconds(60))
    /// Many times what one machine says of its name. Anyone on the LAN can say more, and is not remembered with it.
    private static let maxObservedRecords = 64

    init(label: String, port: UInt16, random: SeededGenerator) {
        self.label = label
        self.port = port
        self.random = random
    }

    /// The whole name.
    var name: String { "\(label).local" }

    /// The records that are watched over.
    var watchedKeys: [MulticastRecordKey] {
        [
            MulticastRecordKey(name, .a), MulticastRecordKey(name, .aaaa),
            MulticastRecordKey("\(label)._http._tcp.local", .srv),
        ]
    }

    func records(of group: RecordGroup) -> [MulticastRecord] {
        switch group {
        case .address(let ip, let interface): [.address(ip, of: name, on: interface)]
        case .httpService(let interface): MulticastRecord.httpService(label, at: name, port: port, on: interface)
        }
    }

    // MARK: - What happens

    mutating func setDesiredState(_ desired: MDNSDesiredState) {
        self.desired = desired
        clusterAddresses.formUnion(desired.floating)
    }

    /// avahi-daemon was reached.
    mutating func didConnect(_ state: AvahiClient.ServerState, at now: Instant) {
        transition(.connected(state))
        connectedAt = now
    }

    /// It was not, or is no more. While it is not on the bus, its coming is told: no need to ask often.
    mutating func connectionFailed(_ problem: MDNSProblem, at now: Instant) {
        if let since = connectedAt, since.duration(to: now) >= Self.reconnectResetTime { reconnectBackoff.reset() }
        connectedAt = nil
        let isWithoutBus = if case .noBus = problem { true } else { false }
        let delay = isWithoutBus ? Self.noBusBackoff.currentDelay(&random) : reconnectBackoff.nextDelay(&random)
        transition(.disconnected(problem, nextAttempt: now.advanced(by: delay)))
    }

    mutating func handle(_ event: AvahiClient.Event, at now: Instant) {
        switch event {
        case .daemonStarted:
            guard case .disconnected(let problem, _) = connection else { return }
            connection = .disconnected(problem, nextAttempt: now)
        case .daemonStopped: connectionFailed(.avahiNotRunning, at: now)
        case .browserFailed(let text): connectionFailed(.failed(text), at: now)
        case .stateChanged(.failure): connectionFailed(.failed("avahi-daemon has failed"), at: now)
        case .stateChanged(let state): if case .connected = connection { connection = .connected(state) }
        case .browseCompleted(let key): completedLookups.insert(key)
        case .recordAdded(let record): recordAppeared(record, at: now)
        case .recordRemoved(let record): recordDisappeared(record, at: now)
        case .withdrawn(let handle):
            guard let group = published.first(where: { $0.value == handle })?.key else { return }
            publishFailed(group, .failed("avahi-daemon has withdrawn the name"), at: now)
        }
    }

    mutating func didPublish(_ group: RecordGroup, as handle: AvahiClient.EntryGroup, at now: Instant) {
        published[group] = handle
        if case .address = group { (publishedSince, publishProblem) = (publishedSince ?? now, nil) }
    }

    mutating func didWithdraw(_ handle: AvahiClient.EntryGroup) {
        published = published.filter { $0.value != handle }
        if published.isEmpty { publishedSince = nil }
    }

    /// Avahi did not publish something, or does not any more.
    mutating func publishFailed(_ group: RecordGroup, _ problem: MDNSProblem, at now: Instant) {
        guard case .address = group else {
            rejectedServices.insert(group)
            return
        }
        publishProblem = problem
        backOffAfterConflict(at: now)
    }

    private mutating func transition(_ connection: ConnectionState) {
        self.connection = connection
        (completedLookups, observedRecords, published, publishedSince) = ([], [], [:], nil)
        (publishProblem, rejectedServices) = (nil, [])
    }

    private mutating func recordAppeared(_ record: DiscoveredRecord, at now: Instant) {
        guard observedRecords.count < Self.maxObservedRecords else { return }
        let hadConflict = hasNameConflict
        observedRecords.insert(record)
        // Both of two that began at once give way; the pauses after it differ.
        if !hadConflict, hasNameConflict, publishedSince != nil { backOffAfterConflict(at: now) }
    }

    private mutating func recordDisappeared(_ record: DiscoveredRecord, at now: Instant) {
        let hadConflict = hasNameConflict
        observedRecords.remove(record)
        guard hadConflict, !hasNameConflict else { return }
        holdOffUntil = max(holdOffUntil, now.advanced(by: conflictBackoff.currentDelay(&random)))
    }

    private mutating func backOffAfterConflict(at now: Instant) {
        if let since = publishedSince, since.duration(to: now) >= Self.conflictResetTime { conflictBackoff.reset() }
        holdOffUntil = now.advanced(by: conflictBackoff.nextDelay(&random))
    }

    // MARK: - What follows

    /// Whether the name has an address that is none of the cluster's, by others' word.
    private var hasNameConflict: Bool {
        relevantRecords.contains { $0.address.map { !clusterAddresses.contains($0) } ?? false }
    }

    private func observedAddresses(_ isIncluded: (IPAddress) -> Bool) -> [IPAddress] {
        Set(relevantRecords.compactMap(\.address).filter(isIncluded)).sorted { $0.description < $1.description }
    }

    private var relevantRecords: [DiscoveredRecord] {
        observedRecords.filter { desired.interfaces.contains(UInt32(truncatingIfNeeded: $0.interface)) }
    }

    /// Whether others have a service of this name.
    private var hasServiceConflict: Bool { relevantRecords.contains { $0.key.kind == .srv && !$0.points(to: name) } }

    /// What is to be published, in order.
    private func desiredGroups(at now: Instant) -> [RecordGroup] {
        guard case .connected(let state) = connection, !hasNameConflict, holdOffUntil <= now else { return [] }
        var all: [RecordGroup] = desired.held.map { .address($0.ip, interface: $0.interface) }
        // Many ask for both kinds of address, and wait for seconds if one has no answer. That there is none can't be said with
        // Avahi (RFC 6762 §6.1), but the same address can, as an IPv6 one.
        for held in desired.held where held.ip.isIPv4 && !desired.unmappedInterfaces.contains(held.interface) {
            all.append(.address(held.ip.mapped, interface: held.interface))
        }
        for held in desired.held where !hasServiceConflict {
            let service = RecordGroup.httpService(interface: held.interface)
            if !all.contains(service), !rejectedServices.contains(service) { all.append(service) }
        }
        // While Avahi looks for a name for its own machine, and before it has looked for strangers, nothing is added.
        let isReady = state == .running && completedLookups.isSuperset(of: watchedKeys)
        return isReady ? all : all.filter { published[$0] != nil }
    }

    /// The one thing to do next; nil if there is nothing before something happens or `nextDeadline` comes.
    func nextStep(at now: Instant) -> Step? {
        if case .disconnected(_, let attempt) = connection {
            guard let attempt, attempt <= now else { return nil }
            return .connect
        }
        let groups = desiredGroups(at: now)
        for (group, handle) in published where !groups.contains(group) { return .withdraw(handle) }
        return groups.first { published[$0] == nil }.map { .publish($0) }
    }

    /// When to ask for the next step though nothing has happened since there was none at `now`.
    func nextDeadline(after now: Instant) -> Instant? {
        switch connection {
        case .disconnected(_, let attempt): attempt
        case .connected: now < holdOffUntil ? holdOffUntil : nil
        }
    }

    /// Whether avahi-daemon is reached, as far as is known here.
    var isConnected: Bool { if case .connected = connection { true } else { false } }

    // MARK: - For people

    /// How it stands.
    var status: MDNSStatus {
        switch connection {
        case .disconnected(let problem?, _): return .unavailable(problem)
        case .disconnected(nil, _): return .starting
        case .connected(.collision), .connected(.invalid), .connected(.failure): return .unavailable(.avahiBusy)
        case .connected: break
        }
        if hasNameConflict { return .conflict(with: observedAddresses { !clusterAddresses.contains($0) }) }
        let advertised = desired.held.map(\.ip).filter { ip in
            published.keys.contains { if case .address(ip, _) = $0 { true } else { false } }
        }
        if !advertised.isEmpty { return .published(advertised) }
        if let publishProblem { return .unavailable(publishProblem) }
        if !desired.held.isEmpty { return .starting }
        return .watching(observedAddresses { desired.floating.contains($0) })
    }
}
