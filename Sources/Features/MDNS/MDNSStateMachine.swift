internal import LinuxPlatform
internal import Wire

/// The addresses that the node thread wants advertised over mDNS, and the context needed to detect name conflicts.
struct MDNSDesiredState: Hashable, Sendable {
    struct HeldAddress: Hashable, Sendable {
        var ip: IPAddress
        var interface: UInt32
    }

    /// The floating addresses that this node holds, each with the interface of its network.
    var held: [HeldAddress] = []
    /// All floating addresses of the cluster.
    var floating: Set<IPAddress> = []
    /// The interfaces on the networks of the floating addresses. On other interfaces, anyone may use the name.
    var interfaces: Set<UInt32> = []
    /// The interfaces on which IPv4 addresses are not also advertised as IPv4-mapped IPv6 addresses: either the name
    /// has a real IPv6 address there, or a member would not understand the mapped form.
    var unmappedInterfaces: Set<UInt32> = []
}

/// Decides which mDNS records to publish for the cluster's name, and when to retry. It does no I/O.
///
/// Every node browses for the name, so that it can publish at once after a failover. The holder of a floating address
/// publishes the name unless a foreign host uses it. Call `nextStep` until it returns nil.
struct MDNSStateMachine: Sendable {
    /// An operation for the driver to execute.
    enum Step: Hashable, Sendable {
        /// Connect to avahi-daemon and browse for `watchedKeys`, then call `didConnect` or `connectionFailed`.
        case connect
        /// Publish the records, then call `didPublish` or `publishFailed`.
        case publish(RecordGroup)
        /// Withdraw the records, then call `didWithdraw`.
        case withdraw(AvahiClient.EntryGroup)
    }

    /// Records that are published and withdrawn together.
    enum RecordGroup: Hashable, Sendable {
        /// An A or AAAA record for the name.
        case address(IPAddress, interface: UInt32)
        /// The DNS-SD records of the website (`_http._tcp`).
        case httpService(interface: UInt32)
    }

    /// The state of the connection to avahi-daemon.
    private enum ConnectionState: Hashable, Sendable {
        case disconnected(MDNSProblem?, nextAttempt: Instant)
        case connected(AvahiClient.ServerState)
    }

    /// The first label of the name.
    let label: String
    let port: UInt16
    private var random: SeededGenerator
    private var desired = MDNSDesiredState()
    /// Every floating address that the cluster has had since startup. Old ones stay in mDNS caches for a while.
    private var clusterAddresses: Set<IPAddress> = []
    private var connection = ConnectionState.disconnected(nil, nextAttempt: .zero)
    private var reconnectBackoff = Backoff(from: .seconds(1), to: .seconds(60))
    /// A constant delay: no signal announces that D-Bus is back, and trying to connect is cheap.
    private static let noBusDelay = Duration.seconds(2)
    private var conflictBackoff = Backoff(from: .seconds(1), to: .seconds(300))
    /// The watched keys whose initial browse has finished.
    private var completedLookups: Set<MulticastRecordKey> = []
    private var observedRecords: Set<DiscoveredRecord> = []
    private var connectedAt: Instant?
    /// Nothing is published before this time.
    private var holdOffUntil = Instant.zero
    private var published: [RecordGroup: AvahiClient.EntryGroup] = [:]
    private var publishedSince: Instant?
    /// The reason why Avahi did not publish an address.
    private var publishProblem: MDNSProblem?
    /// Service records that Avahi rejected. They are optional, and not retried until the next connection.
    private var rejectedServices: Set<RecordGroup> = []

    /// The backoffs are reset after this long without a conflict, and after this long connected to Avahi.
    private static let (conflictResetTime, reconnectResetTime) = (Duration.seconds(600), Duration.seconds(60))
    /// Far more records than one host has for a name. The limit bounds memory, because anyone on the LAN can send more.
    private static let maxObservedRecords = 64

    init(label: String, port: UInt16, random: SeededGenerator) {
        self.label = label
        self.port = port
        self.random = random
    }

    /// The fully qualified name.
    var name: String { "\(label).local" }

    /// The records to browse for in order to detect conflicts.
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

    // MARK: - Events

    mutating func setDesiredState(_ desired: MDNSDesiredState) {
        self.desired = desired
        clusterAddresses.formUnion(desired.floating)
    }

    /// Records a successful connection to avahi-daemon.
    mutating func didConnect(_ state: AvahiClient.ServerState, at now: Instant) {
        resetConnection(to: .connected(state))
        connectedAt = now
    }

    /// Records a failed or lost connection and schedules a retry. Backing off is safe, because D-Bus signals when
    /// avahi-daemon appears.
    mutating func connectionFailed(_ problem: MDNSProblem, at now: Instant) {
        if let since = connectedAt, since.duration(to: now) >= Self.reconnectResetTime { reconnectBackoff.reset() }
        connectedAt = nil
        let isWithoutBus = if case .noBus = problem { true } else { false }
        let delay = isWithoutBus ? Self.noBusDelay : reconnectBackoff.next()
        resetConnection(to: .disconnected(problem, nextAttempt: now.advanced(by: delay.addingJitter(using: &random))))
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

    /// Records that Avahi has rejected or withdrawn a record group.
    mutating func publishFailed(_ group: RecordGroup, _ problem: MDNSProblem, at now: Instant) {
        guard case .address = group else {
            rejectedServices.insert(group)
            return
        }
        publishProblem = problem
        backOffAfterConflict(at: now)
    }

    /// Changes the connection state, and forgets all records: Avahi drops them with the connection.
    private mutating func resetConnection(to connection: ConnectionState) {
        self.connection = connection
        (completedLookups, observedRecords, published, publishedSince) = ([], [], [:], nil)
        (publishProblem, rejectedServices) = (nil, [])
    }

    private mutating func recordAppeared(_ record: DiscoveredRecord, at now: Instant) {
        guard observedRecords.count < Self.maxObservedRecords else { return }
        let hadConflict = hasNameConflict
        observedRecords.insert(record)
        // If two clusters publish at the same time, both withdraw. Jitter separates their retries.
        if !hadConflict, hasNameConflict, publishedSince != nil { backOffAfterConflict(at: now) }
    }

    private mutating func recordDisappeared(_ record: DiscoveredRecord, at now: Instant) {
        let hadConflict = hasNameConflict
        observedRecords.remove(record)
        guard hadConflict, !hasNameConflict else { return }
        holdOffUntil = max(holdOffUntil, now.advanced(by: conflictBackoff.current.addingJitter(using: &random)))
    }

    private mutating func backOffAfterConflict(at now: Instant) {
        if let since = publishedSince, since.duration(to: now) >= Self.conflictResetTime { conflictBackoff.reset() }
        holdOffUntil = now.advanced(by: conflictBackoff.next().addingJitter(using: &random))
    }

    // MARK: - Decisions

    /// Whether an observed record maps the name to an address that is not the cluster's.
    private var hasNameConflict: Bool {
        relevantRecords.contains { $0.address.map { !clusterAddresses.contains($0) } ?? false }
    }

    private func observedAddresses(_ isIncluded: (IPAddress) -> Bool) -> [IPAddress] {
        Set(relevantRecords.compactMap(\.address).filter(isIncluded)).sorted { $0.description < $1.description }
    }

    /// The observed records on the networks of the floating addresses.
    private var relevantRecords: [DiscoveredRecord] {
        observedRecords.filter { desired.interfaces.contains(UInt32(truncatingIfNeeded: $0.interface)) }
    }

    /// Whether another host advertises a service with the same instance name.
    private var hasServiceConflict: Bool { relevantRecords.contains { $0.key.kind == .srv && !$0.points(to: name) } }

    /// The record groups that should be published now, in order.
    private func desiredGroups(at now: Instant) -> [RecordGroup] {
        guard case .connected(let state) = connection, !hasNameConflict, holdOffUntil <= now else { return [] }
        var groups: [RecordGroup] = desired.held.map { .address($0.ip, interface: $0.interface) }
        // Many resolvers query A and AAAA together, and wait for seconds if one is unanswered. Avahi cannot send a
        // negative response (RFC 6762 §6.1), so publish the IPv4-mapped address as the AAAA record.
        for held in desired.held where held.ip.isIPv4 && !desired.unmappedInterfaces.contains(held.interface) {
            groups.append(.address(held.ip.mapped, interface: held.interface))
        }
        for held in desired.held where !hasServiceConflict {
            let service = RecordGroup.httpService(interface: held.interface)
            if !groups.contains(service), !rejectedServices.contains(service) { groups.append(service) }
        }
        // Add nothing while Avahi is registering its own host name, or before the conflict lookups are complete.
        let isReady = state == .running && completedLookups.isSuperset(of: watchedKeys)
        return isReady ? groups : groups.filter { published[$0] != nil }
    }

    /// The next step to execute; nil if there is none until an event arrives or `nextDeadline` is reached.
    func nextStep(at now: Instant) -> Step? {
        if case .disconnected(_, let nextAttempt) = connection {
            guard nextAttempt <= now else { return nil }
            return .connect
        }
        let groups = desiredGroups(at: now)
        for (group, handle) in published where !groups.contains(group) { return .withdraw(handle) }
        return groups.first { published[$0] == nil }.map { .publish($0) }
    }

    /// When to call `nextStep` again if no event arrives, given that it returned nil at `now`.
    func nextDeadline(after now: Instant) -> Instant? {
        switch connection {
        case .disconnected(_, let nextAttempt): nextAttempt
        case .connected: now < holdOffUntil ? holdOffUntil : nil
        }
    }

    /// Whether avahi-daemon is connected, as far as the state machine knows.
    var isConnected: Bool { if case .connected = connection { true } else { false } }

    // MARK: - Status

    /// The status for logs and reports.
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
