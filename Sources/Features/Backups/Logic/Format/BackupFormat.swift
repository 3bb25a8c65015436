internal import FoundationEssentials
internal import Publishing
internal import Wire

/// The names and limits of the backup format, which `backup.md` describes. Every later version must read it.
public enum BackupFormat {
    /// The value of the index's `format`, and the name of the tar's top folder.
    public static let name = "bramble-backup"
    /// The version that this program writes, and the highest that it reads.
    public static let version = 1
    /// The max number of distinct objects. Writer and reader keep 16 bytes for each.
    public static let maxObjects = 1_500_000
    /// The max number of state folders.
    static let maxStates = 4096
    /// The max of any size in bytes, so that sums can't overflow.
    static let maxBytes: UInt64 = 1 << 48
    /// The max size of the index and of the end markers.
    static let maxIndexBytes = 2 << 20
    /// The max size of `cluster.json`.
    static let maxClusterBytes = 8 << 20
    /// The size of a part of a state folder's tar. A tar header needs the size first, so a part is buffered.
    static let statePartBytes = 1 << 20

    static let root = name + "/"
    static let indexName = "index.json"
    static let readmeName = "README.txt"
    static let settingsName = "settings.toml"
    static let clusterName = "cluster.json"
    static let endName = "end.json"
    static let releasesFolder = "releases/"
    static let objectsFolder = "objects/"

    /// Returns the folder with the plain files of a site's current release.
    static func folder(of site: BackupIndex.Site) -> String {
        guard let host = site.hostName else { return "site/" }
        return AppSite.app(of: host).map { "programs/\($0)/" } ?? "sites/\(host)/"
    }

    /// Returns the folder with the parts of a state folder's tar, or of a database's dump.
    static func folder(of state: BackupIndex.AppState) -> String {
        if state.isFolder { return "folders/\(state.app)/" }
        return state.isDatabase
            ? "databases/\(state.app)/"
            : "state/\(state.app)/\(isPlainName(state.node) ? state.node : "node")-\(state.nodeID.prefix(8))/"
    }

    /// Returns the name of a part. The names sort in the order of the parts.
    static func partName(_ number: Int) -> String {
        String(repeating: "0", count: max(0, 9 - String(number).utf8.count)) + "\(number).part"
    }

    /// Whether a name has 1 to 64 ASCII letters, digits, `-` and `_`.
    static func isPlainName(_ name: String) -> Bool {
        (1...64).contains(name.utf8.count)
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    }

    static func encode(_ value: some Encodable) throws(BackupError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted]
        guard let json = try? encoder.encode(value) else { throw .failed("The backup's index can't be encoded.") }
        return Array(json) + [0x0A]
    }

    static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], name: String) throws(BackupError)
        -> Value
    {
        // The decoder needs up to 50 bytes for each value, however short it is.
        let separators = bytes.count { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: "[") || $0 == UInt8(ascii: "{") }
        guard separators <= maxJSONValues, let value = try? JSONDecoder().decode(type, from: Data(bytes)) else {
            throw .damaged("its \(name) can't be read")
        }
        return value
    }

    private static let maxJSONValues = 500_000
}
