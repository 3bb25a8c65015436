import Wire

@testable import ClusterState

let portKey = SettingKey(["http", "port"])
let nameKey = SettingKey(["name"])
let areaKey = SettingKey(["protect", "/private"])

/// Settings replicas with simulated daemons, on links that may lose messages. Time passes in steps of 10 ms.
struct SettingsNetwork {
    struct Host {
        var replica: SettingsReplica
        var disk: SettingsStore
        /// Hosts hear each other while they are on the same side.
        var side = 0
        var isDiskFull = false
        /// Whether the host gets only short messages, and so no settings.
        var losesLongMessages = false
        /// The value that this host's check objects to.
        var refuses: String?
        /// The value that fails this host's verification.
        var failsWith: String?
        var tasks: [SettingsTask] = []
        var hasRestartTurn = false
    }

    var hosts: [Host] = []
    var loss = 0.0
    /// Members of an older version, which every host sees.
    var legacyMembers: [SettingsMember] = []
    private(set) var now = Instant.zero
    private(set) var outcomes: [UInt64: ProposalOutcome] = [:]
    private(set) var sentCount = 0
    private(set) var maxMessageSize = 0
    private var random = SeededGenerator(seed: 1)
    private var inFlight: [(bytes: [UInt8], from: Session, to: Int)] = []
    private var lastProposalID = SettingsTask.startupProposalID

    /// Starts hosts with these stores and one key. They haven't met yet.
    init(stores: [SettingsStore]) { for store in stores { add(store) } }

    /// Starts hosts with these first files, and lets them exchange their settings.
    init(files: [SettingValues]) {
        self.init(stores: files.map { .offering($0) })
        run(for: .seconds(1))
    }

    var values: [SettingValues] { hosts.map(\.replica.store.values) }
    var holds: [SettingsReplica.Hold?] { hosts.map(\.replica.hold) }

    static func id(_ index: Int) -> NodeID { NodeID(high: 0, low: UInt64(index)) }

    mutating func add(_ store: SettingsStore, key: UInt64 = 1, side: Int = 0) {
        hosts.append(Host(replica: makeReplica(hosts.count, store, key: key), disk: store, side: side))
    }

    /// Restarts a host from its disk.
    mutating func restart(_ index: Int, key: UInt64 = 1) {
        hosts[index].replica = makeReplica(index, hosts[index].disk, key: key)
        (hosts[index].tasks, hosts[index].hasRestartTurn) = ([], false)
    }

    private mutating func makeReplica(_ index: Int, _ store: SettingsStore, key: UInt64) -> SettingsReplica {
        SettingsReplica(
            Session(node: Self.id(index), bootCounter: 1, salt: random.next()), name: "n\(index)", store: store,
            keyFingerprints: [key], discoveryEndsAt: now.advanced(by: .milliseconds(500)), at: now)
    }

    /// Runs a command on a host, and returns how it ended; nil if it hasn't within a minute.
    @discardableResult
    mutating func submit(_ proposal: SettingsProposal, on index: Int) -> ProposalOutcome? {
        lastProposalID += 1
        hosts[index].replica.propose(proposal, id: lastProposalID)
        for _ in 0..<6000 where outcomes[lastProposalID] == nil { step() }
        return outcomes[lastProposalID]
    }

    @discardableResult
    mutating func set(_ key: SettingKey, to value: String?, on index: Int) -> ProposalOutcome? {
        submit(SettingsProposal([SettingEdit(key, to: value)], source: .command), on: index)
    }

    mutating func run(for duration: Duration) {
        let end = now.advanced(by: duration)
        while now < end { step() }
    }

    mutating func step() {
        now = now.advanced(by: .milliseconds(10))
        let arriving = inFlight
        inFlight = []
        for index in hosts.indices {
            let others = hosts.indices.filter { $0 != index && hosts[$0].side == hosts[index].side }
            let members = others.map {
                SettingsMember(hosts[$0].replica.session, isServing: hosts[$0].replica.hasServed)
            }
            hosts[index].replica.setMembers(members + legacyMembers, at: now)
            for message in arriving where message.to == index {
                if hosts[index].losesLongMessages, message.bytes.count > 500 { continue }
                try? hosts[index].replica.receive(message.bytes[...], from: message.from, at: now)
            }
            if !hosts[index].tasks.isEmpty { execute(hosts[index].tasks.removeFirst(), on: index) }
            for action in hosts[index].replica.reconcile(at: now) { perform(action, on: index) }
            if hosts[index].replica.hold == nil { hosts[index].replica.hasServed = true }
        }
    }

    private mutating func perform(_ action: SettingsReplica.Action, on index: Int) {
        switch action {
        case .send(let bytes, let node):
            (sentCount, maxMessageSize) = (sentCount + 1, max(maxMessageSize, bytes.count))
            guard Double.random(in: 0..<1, using: &random) >= loss else { return }
            inFlight.append((bytes, hosts[index].replica.session, Int(node.low)))
        case .resumeSiteMessages: break
        case .daemon(let task): hosts[index].tasks.append(task)
        }
    }

    private mutating func execute(_ task: SettingsTask, on index: Int) {
        let host = hosts[index]
        switch task {
        case .check(let edits, let id):
            let objects = edits.contains { $0.value != nil && $0.value == host.refuses }
            hosts[index].replica.checkCompleted(id, problem: objects ? "invalid" : nil)
        case .commit(_, let generation) where host.isDiskFull: hosts[index].replica.commitFailed(generation, at: now)
        case .commit(let store, let generation):
            hosts[index].disk = (try? SettingsStore(decoding: store.encoded)) ?? SettingsStore()
            hosts[index].replica.commitCompleted(generation)
            let fails = store.values.values.contains { $0 == host.failsWith }
            hosts[index].replica.verificationCompleted(generation, problem: fails ? "taken" : nil, at: now)
        case .finished(let id, let outcome): outcomes[id] = outcome
        case .restart: hosts[index].hasRestartTurn = true
        }
    }
}

extension SettingsStore {
    /// The store of a node that reads a file with these values for the first time.
    static func offering(_ values: SettingValues, as kind: OfferKind = .firstFile, hash: UInt32? = nil) -> SettingsStore
    {
        SettingsStore(kind, values: values, baseline: FileBaseline(values, protectionHash: hash))
    }
}

extension SharedSettings {
    /// Makes a command's change. Of two changes with the same number, the one with the higher nonce wins.
    mutating func set(_ key: SettingKey, to value: String?, nonce: UInt64) {
        write(
            [SettingEdit(key, to: value)],
            stamp: ChangeStamp(number: number + 1, nonce: nonce, source: .command, author: "n", time: 0))
    }

    func merging(_ other: SharedSettings) -> SharedSettings {
        var merged = self
        merged.merge(other)
        return merged
    }
}
