import Releases
import Wire

@testable import ClusterState
@testable import HomeRecords
@testable import Homes
@testable import Publishing

/// A home of one node with the real settings store and site replication, and without disk or network.
struct SyncedHome {
    let id: HomeID
    var isFollower = false
    var hasJoined = false
    /// Whether a new release of the main site waits for `activate`.
    var delaysActivation = false
    /// Whether the home drops the order of the entries that it sends and receives, as older versions do.
    var isLegacy = false
    private(set) var store = SettingsStore()
    private(set) var site: SiteReplication
    private var persisted: [UInt8]?
    private var activating: Edition?

    init(_ id: UInt64, isFollower: Bool = false, hasJoined: Bool = false) {
        (self.id, self.isFollower, self.hasJoined) = (HomeID(id), isFollower, hasJoined)
        site = Self.replication(self.id, persisted: nil)
    }

    private static func replication(_ id: HomeID, persisted: [UInt8]?) -> SiteReplication {
        let session = Session(node: NodeID(high: 1, low: id.value), bootCounter: 1, salt: 1)
        return SiteReplication(session, keyFingerprints: [id.value], persisted: persisted, active: nil)
    }

    static func releaseID(_ number: Int) -> ReleaseID {
        guard let id = ReleaseID(bytes: ObjectID(hashing: Array("\(number)".utf8)).bytes) else {
            fatalError("32 bytes")
        }
        return id
    }

    var replica: SyncReplica {
        let settings = SettingRegisters(store)
        return SyncReplica(
            home: id, isFollower: isFollower, isJoining: hasJoined && !settings.hasFinishedJoining(as: id),
            registers: settings.registers { !$0.isReceipt && !$0.isHomeEntry }
                .merging(SiteRegisters(site).registers) { $1 })
    }

    /// The entries as another home decodes them.
    var sentEntries: [SyncKey: SyncEntry]? {
        (try? SyncState.decode(SyncState(entries: replica.sharedEntries).encoded))?.entries.map(understood)
    }

    private func understood(_ entries: [SyncKey: SyncEntry]) -> [SyncKey: SyncEntry] {
        isLegacy ? entries.mapValues { SyncEntry(value: $0.value, stamp: $0.stamp) } : entries
    }

    /// Sets the wall clock to this many seconds after a day in 2027.
    mutating func setClock(_ seconds: Int) { site.clock.milliseconds = UInt64(1_800_000_000 + seconds) * 1000 }

    var settings: SettingValues { store.values.filter { !$0.key.isReceipt && !$0.key.isHomeEntry } }
    var privatePaths: Set<String> { Set(settings.keys.filter(\.isProtection).map { $0.parts[1] }) }
    var tokens: [String] { site.records.tokens.map(\.name) }

    /// The releases that the sites serve.
    var served: [SyncKey: ReleaseID] {
        var served: [SyncKey: ReleaseID] = [:]
        for version in site.siteVersions where version.site != nil {
            served[.site(version.site)] = version.release?.edition.release
        }
        served[.mainSite] = site.served?.release
        return served
    }

    func listed(_ host: HostName? = nil) -> Set<ReleaseID> {
        Set(site.report.releases(of: host).map(\.edition.release))
    }

    subscript(parts: String...) -> String? {
        get { store.values[SettingKey(parts)] }
        set { write([SettingEdit(SettingKey(parts), to: newValue)]) }
    }

    mutating func write(_ edits: [SettingEdit]) {
        let values = store.values
        let stamp = ChangeStamp(
            number: store.shared.nextNumber, nonce: store.shared.nextNumber << 8, source: .command, author: "", time: 0)
        store.shared.write(
            edits.filter { values[$0.key] != $0.value || $0.order != nil }, stamp: stamp, clock: site.clock)
    }

    /// Keeps the settings but restarts their change numbers, as a cluster does that is given a new key.
    /// - Parameter edits: What was changed in the file together with the key.
    mutating func replaceClusterKey(editing edits: [SettingEdit] = []) {
        var random = SeededGenerator(seed: id.value)
        write([SettingEdit(SettingKey(SettingKey.homesPrefix + ["key"]), to: "1")])
        store.startupProposal = edits.isEmpty ? nil : SettingsProposal(edits, source: .file)
        store.leaveCluster(as: .newKey, bringsPeers: false)
        store.resolveOffer(author: "", seniority: 0, using: &random)
    }

    mutating func protect(_ path: String, user: String = "ann", hash: String = "1") {
        write([
            SettingEdit(SettingKey(["protect", path]), to: "{}"),
            SettingEdit(SettingKey(["protect", path, "users", user]), to: hash),
        ])
    }

    mutating func open(_ path: String) {
        write(settings.keys.filter { $0.parts.starts(with: ["protect", path]) }.map { SettingEdit($0, to: nil) })
    }

    mutating func publish(_ number: Int, at host: HostName? = nil) {
        var release = PublishedRelease(
            Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: Self.releaseID(number)))
        release.site = host
        change { host == nil ? $0.publish(release, at: .zero).actions : $0.startRollout(release, at: .zero) }
    }

    mutating func addToken(_ name: String, scope: TokenScope = .sites) {
        let digest = ObjectID(hashing: Array(name.utf8)).bytes
        guard let token = UploadToken(name: name, time: 0, digest: digest, scope: scope) else { return }
        let home = id.value
        change { $0.updateRecords(at: .zero) { _ = $0.add(token, home: home) } }
    }

    mutating func revokeToken(_ name: String) {
        change { $0.updateRecords(at: .zero) { _ = $0.revokeToken(named: name) } }
    }

    /// Changes the site replication, and executes its actions.
    mutating func change(_ body: (inout SiteReplication) -> [SiteReplication.Action]) {
        var actions = body(&site)
        while !actions.isEmpty {
            switch actions.removeFirst() {
            case .persist(let bytes, let sequence):
                persisted = bytes
                actions += site.persistCompleted(sequence, at: .zero)
            case .activate(let release) where delaysActivation: activating = release.edition
            case .activate(let release): actions += site.activationCompleted(release.edition, at: .zero)
            default: break
            }
        }
    }

    mutating func activate() {
        guard let edition = activating else { return }
        activating = nil
        change { $0.activationCompleted(edition, at: .zero) }
    }

    /// Continues with what is on the disk, as a new worker would. A release that wasn't live yet is lost.
    mutating func restart() {
        (site, activating) = (Self.replication(id, persisted: persisted), nil)
        if let saved = try? SettingsStore(decoding: store.encoded) { store = saved }
    }

    /// Stores one step of the plan, as the worker does. Returns false if there was nothing to store.
    @discardableResult
    mutating func step(_ incoming: [SyncKey: SyncEntry]?, refusesSettings: Bool = false) -> Bool {
        guard let incoming else { return false }
        let replica = replica
        let updates = replica.plan(understood(incoming)).updates
        let isJoined = replica.isJoining && updates.allSatisfy { $0.key.setting != nil }
        let edits = SettingRegisters.edits(for: updates) + (isJoined ? SettingRegisters.finishJoining(as: id) : [])
        if !edits.isEmpty, !refusesSettings {
            write(edits)
            return true
        }
        guard let update = updates.first(where: { $0.key.setting == nil }) else { return false }
        change { (try? SiteRegisters.store(update, origin: "", in: &$0, at: .zero)) ?? [] }
        return true
    }

    /// Takes everything from another home. Returns the number of steps, which is 100 if they don't end.
    @discardableResult
    mutating func take(from other: SyncedHome) -> Int {
        var (count, incoming) = (0, other.sentEntries)
        while count < 100, step(incoming) { (count, incoming) = (count + 1, other.sentEntries) }
        return count
    }

    /// Exchanges entries until neither home has anything to take, or gives up.
    static func exchange(_ first: inout SyncedHome, _ second: inout SyncedHome) {
        for _ in 0..<10 where first.take(from: second) + second.take(from: first) == 0 { return }
    }
}
