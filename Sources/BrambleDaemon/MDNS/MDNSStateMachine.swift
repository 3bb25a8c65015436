internal import LinuxPlatform
internal import Wire

/// What the node thread wants published: the addresses that this node holds, each with the interface in whose network it
/// is, and all that are the cluster's.
struct NameWish: Hashable, Sendable {
    struct Held: Hashable, Sendable {
        var ip: IPAddress
        var interface: UInt32
    }

    var held: [Held] = []
    var floating: Set<IPAddress> = []
    /// The interfaces in whose networks those are: in others the name may be anyone's.
    var networks: Set<UInt32> = []
    /// Those of them in whose networks an IPv4 address is not to be said in its IPv6 form, too: one of the cluster's addresses
    /// there is an IPv6 one that the name leads to, or a member would not understand it.
    var withIPv6: Set<UInt32> = []
}

/// Decides what of the cluster's name is published now, and when to try again: pure, of what was heard and the time.
///
/// Every node watches who says the name, so that a take-over publishes it at once; the holder of a floating address says
/// it, unless a stranger does. `nextStep` is the one thing to do next, until there is none.
struct NameKeeper: Sendable {
    /// Something to do.
    enum Step: Hashable, Sendable {
        /// Reach avahi-daemon, and watch over `watched`: `joined` or `missed` tells what came of it.
        case join
        /// Have these records said: `published` or `refused` tells what came of it.
        case publish(Publication)
        /// Have them said no more.
        case withdraw(AvahiClient.Handle)
    }

    /// What is published and withdrawn together.
    enum Publication: Hashable, Sendable {
        /// That the name has this address.
        case address(IPAddress, interface: UInt32)
        /// That there is a website, for those who browse.
        case website(interface: UInt32)
    }

    /// The way to avahi-daemon.
    private enum Link: Hashable, Sendable {
        case none(NameTrouble?, nextAttempt: Instant?)
        case joined(AvahiClient.ServerState)
    }

    /// The first label of the name.
    let label: String
    private let port: UInt16
    private var random: SeededGenerator
    private var wish = NameWish()
    /// The addresses that were the cluster's at any time of this run: caches remember them for a while.
    private var own: Set<IPAddress> = []
    private var link = Link.none(nil, nextAttempt: .zero)
    private var misses = BackOff(first: .seconds(1), longest: .seconds(60))
    /// Nobody tells when there is a bus again, and to look for it costs next to nothing.
    private static let withoutBus = BackOff(first: .seconds(2), longest: .seconds(2))
    private var conflicts = BackOff(first: .seconds(1), longest: .seconds(300))
    private var searched: Set<RecordKey> = []
    private var heard: Set<HeardRecord> = []
    private var joinedAt: Instant?
    /// No publishing before.
    private var calmUntil = Instant.zero
    private var published: [Publication: AvahiClient.Handle] = [:]
    private var publishedSince: Instant?
    /// Why Avahi did not publish an address.
    private var refusal: NameTrouble?
    /// A website that it did not: it can do without, until Avahi begins anew.
    private var refusedWebsites: Set<Publication> = []

    /// Pauses start afresh after a time without a dispute, or with Avahi.
    private static let (undisputed, untroubled) = (Duration.seconds(600), Duration.seconds(60))
    /// Many times what one machine says of its name. Anyone on the LAN can say more, and is not remembered with it.
    private static let mostHeard = 64

    init(label: String, port: UInt16, random: SeededGenerator) {
        self.label = label
        self.port = port
        self.random = random
    }

    /// The whole name.
    var name: String { "\(label).local" }

    /// The records that are watched over.
    var watched: [RecordKey] {
        [RecordKey(name, .a), RecordKey(name, .aaaa), RecordKey("\(label)._http._tcp.local", .srv)]
    }

    func records(of publication: Publication) -> [MulticastRecord] {
        switch publication {
        case .address(let ip, let interface): [.address(ip, of: name, on: interface)]
        case .website(let interface): MulticastRecord.website(label, at: name, port: port, on: interface)
        }
    }

    // MARK: - What happens

    mutating func want(_ wish: NameWish) {
        self.wish = wish
        own.formUnion(wish.floating)
    }

    /// avahi-daemon was reached.
    mutating func joined(_ state: AvahiClient.ServerState, at now: Instant) {
        enter(.joined(state))
        joinedAt = now
    }

    /// It was not, or is no more. While it is not on the bus, its coming is told: no need to ask often.
    mutating func missed(_ trouble: NameTrouble, at now: Instant) {
        if let since = joinedAt, since.duration(to: now) >= Self.untroubled { misses.reset() }
        joinedAt = nil
        let isWithoutBus = if case .noBus = trouble { true } else { false }
        let pause = isWithoutBus ? Self.withoutBus.current(&random) : misses.next(&random)
        enter(.none(trouble, nextAttempt: now.advanced(by: pause)))
    }

    mutating func heard(_ news: AvahiClient.News, at now: Instant) {
        switch news {
        case .appeared:
            guard case .none(let trouble, _) = link else { return }
            link = .none(trouble, nextAttempt: now)
        case .vanished: missed(.absent, at: now)
        case .deaf(let text): missed(.failed(text), at: now)
        case .server(.failure): missed(.failed("avahi-daemon has failed"), at: now)
        case .server(let state): if case .joined = link { link = .joined(state) }
        case .searched(let key): searched.insert(key)
        case .found(let record): found(record, at: now)
        case .lost(let record): lost(record, at: now)
        case .withdrawn(let handle):
            guard let publication = published.first(where: { $0.value == handle })?.key else { return }
            refused(publication, .failed("avahi-daemon has withdrawn the name"), at: now)
        }
    }

    mutating func published(_ publication: Publication, as handle: AvahiClient.Handle, at now: Instant) {
        published[publication] = handle
        if case .address = publication { (publishedSince, refusal) = (publishedSince ?? now, nil) }
    }

    mutating func withdrawn(_ handle: AvahiClient.Handle) {
        published = published.filter { $0.value != handle }
        if published.isEmpty { publishedSince = nil }
    }

    /// Avahi did not publish something, or does not any more.
    mutating func refused(_ publication: Publication, _ trouble: NameTrouble, at now: Instant) {
        guard case .address = publication else {
            refusedWebsites.insert(publication)
            return
        }
        refusal = trouble
        dispute(at: now)
    }

    private mutating func enter(_ link: Link) {
        self.link = link
        (searched, heard, published, publishedSince) = ([], [], [:], nil)
        (refusal, refusedWebsites) = (nil, [])
    }

    private mutating func found(_ record: HeardRecord, at now: Instant) {
        guard heard.count < Self.mostHeard else { return }
        let wasTaken = isTaken
        heard.insert(record)
        // Both of two that began at once give way; the pauses after it differ.
        if !wasTaken, isTaken, publishedSince != nil { dispute(at: now) }
    }

    private mutating func lost(_ record: HeardRecord, at now: Instant) {
        let wasTaken = isTaken
        heard.remove(record)
        guard wasTaken, !isTaken else { return }
        calmUntil = max(calmUntil, now.advanced(by: conflicts.current(&random)))
    }

    private mutating func dispute(at now: Instant) {
        if let since = publishedSince, since.duration(to: now) >= Self.undisputed { conflicts.reset() }
        calmUntil = now.advanced(by: conflicts.next(&random))
    }

    // MARK: - What follows

    /// Whether the name has an address that is none of the cluster's, by others' word.
    private var isTaken: Bool { heardNearby.contains { $0.address.map { !own.contains($0) } ?? false } }

    private func addresses(_ isMeant: (IPAddress) -> Bool) -> [IPAddress] {
        Set(heardNearby.compactMap(\.address).filter(isMeant)).sorted { $0.description < $1.description }
    }

    private var heardNearby: [HeardRecord] {
        heard.filter { wish.networks.contains(UInt32(truncatingIfNeeded: $0.interface)) }
    }

    /// Whether others have a service of this name.
    private var isServiceTaken: Bool { heardNearby.contains { $0.key.kind == .srv && !$0.leads(to: name) } }

    /// What is to be published, in order.
    private func wanted(at now: Instant) -> [Publication] {
        guard case .joined(let state) = link, !isTaken, calmUntil <= now else { return [] }
        var all: [Publication] = wish.held.map { .address($0.ip, interface: $0.interface) }
        // Many ask for both kinds of address, and wait for seconds if one has no answer. That there is none can't be said with
        // Avahi (RFC 6762 §6.1), but the same address can, as an IPv6 one.
        for held in wish.held where held.ip.isIPv4 && !wish.withIPv6.contains(held.interface) {
            all.append(.address(held.ip.mapped, interface: held.interface))
        }
        for held in wish.held where !isServiceTaken {
            let website = Publication.website(interface: held.interface)
            if !all.contains(website), !refusedWebsites.contains(website) { all.append(website) }
        }
        // While Avahi looks for a name for its own machine, and before it has looked for strangers, nothing is added.
        let isReady = state == .running && searched.isSuperset(of: watched)
        return isReady ? all : all.filter { published[$0] != nil }
    }

    /// The one thing to do next; nil if there is nothing before something happens or `nextDeadline` comes.
    func nextStep(at now: Instant) -> Step? {
        if case .none(_, let attempt) = link {
            guard let attempt, attempt <= now else { return nil }
            return .join
        }
        let wanted = wanted(at: now)
        for (publication, handle) in published where !wanted.contains(publication) { return .withdraw(handle) }
        return wanted.first { published[$0] == nil }.map { .publish($0) }
    }

    /// When to ask for the next step though nothing has happened since there was none at `now`.
    func nextDeadline(after now: Instant) -> Instant? {
        switch link {
        case .none(_, let attempt): attempt
        case .joined: now < calmUntil ? calmUntil : nil
        }
    }

    /// Whether avahi-daemon is reached, as far as is known here.
    var isJoined: Bool { if case .joined = link { true } else { false } }

    // MARK: - For people

    /// How it stands.
    var standing: NameStanding {
        switch link {
        case .none(let trouble?, _): return .unavailable(trouble)
        case .none(nil, _): return .starting
        case .joined(.collision), .joined(.invalid), .joined(.failure): return .unavailable(.busy)
        case .joined: break
        }
        if isTaken { return .taken(by: addresses { !own.contains($0) }) }
        let said = wish.held.map(\.ip).filter { ip in
            published.keys.contains { if case .address(ip, _) = $0 { true } else { false } }
        }
        if !said.isEmpty { return .published(said) }
        if let refusal { return .unavailable(refusal) }
        if !wish.held.isEmpty { return .starting }
        return .others(addresses { wish.floating.contains($0) })
    }
}
