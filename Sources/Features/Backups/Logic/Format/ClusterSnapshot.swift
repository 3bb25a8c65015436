public import ClusterState
internal import FoundationEssentials
internal import Wire

/// The settings and shared records in a backup, as ``BackupInventory`` selects them. They include secrets, but no
/// cluster key.
public struct ClusterSnapshot: Hashable, Sendable {
    /// One cluster setting.
    public struct Setting: Hashable, Sendable {
        /// The key.
        public let key: SettingKey
        /// One line of TOML. In a snapshot from a file, it is untrusted.
        public let value: String
    }

    /// The settings, least recently written first. A linked home's include the entries that continue its revisions.
    public private(set) var settings: [Setting] = []
    /// The records with their versions, and tombstones. `ReleaseList` decodes the release lists from them.
    public private(set) var records = SharedRecords()
    /// The 16 bytes from which the cluster's DHCP identity is derived; nil if it leases no address.
    public let leaseIdentity: [UInt8]?

    /// Takes what belongs in a backup from a node's state.
    public init(settings store: SettingsStore, records all: SharedRecords, leaseIdentity: [UInt8]? = nil) {
        self.leaseIdentity = leaseIdentity
        let values = SettingRevisions(store).valuesForNewCluster
        let ordered = store.orderedValues.map(\.key)
        settings = (ordered + Set(values.keys).subtracting(ordered).sorted()).compactMap { key in
            guard BackupInventory.treatment(of: key).isBackedUp else { return nil }
            return values[key].map { Setting(key: key, value: $0) }
        }
        for record in all.all where BackupInventory.treatment(ofRecord: record.name).isBackedUp {
            records.merge(record)
        }
    }

    /// The settings by key.
    public var values: SettingValues { SettingValues(settings.map { ($0.key, $0.value) }) { $1 } }

    // MARK: - cluster.json

    private struct File: Codable {
        struct Setting: Codable {
            var key: [String]
            var value: String
        }

        struct Record: Codable {
            var name: String
            var count: UInt64
            var node: String
            /// Base64; nil for a tombstone.
            var value: Data?
        }

        var settings: [Setting]
        var records: [Record]
        var lease: Data?
    }

    /// The counters of records stay below this, so that they can be incremented.
    private static let maxRecordCount: UInt64 = 1 << 62

    var encoded: [UInt8] {
        get throws(BackupError) {
            let records = records.all.map {
                File.Record(
                    name: $0.name, count: $0.version.count, node: $0.version.node.description,
                    value: $0.value.map { Data($0) })
            }
            let settings = settings.map { File.Setting(key: $0.key.parts, value: $0.value) }
            return try BackupFormat.encode(
                File(settings: settings, records: records, lease: leaseIdentity.map { Data($0) }))
        }
    }

    init(decoding bytes: [UInt8]) throws(BackupError) {
        let file = try BackupFormat.decode(File.self, from: bytes, name: BackupFormat.clusterName)
        leaseIdentity = file.lease.flatMap { $0.count == LANIdentity.byteCount ? Array($0) : nil }
        guard file.settings.allSatisfy({ !$0.key.isEmpty }), Set(file.settings.map(\.key)).count == file.settings.count
        else { throw .damaged("it has an invalid setting") }
        settings = file.settings.map { Setting(key: SettingKey($0.key), value: $0.value) }
            .filter { BackupInventory.treatment(of: $0.key).isBackedUp }
        for entry in file.records where BackupInventory.treatment(ofRecord: entry.name).isBackedUp {
            guard let node = NodeID(entry.node), entry.count < Self.maxRecordCount,
                let record = SharedRecord(
                    entry.name, .init(count: entry.count, node: node), entry.value.map { Array($0) }),
                records.merge(record)
            else { throw .damaged("it has an invalid record") }
        }
    }
}
