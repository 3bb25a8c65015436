internal import ControlAPI
internal import FeatureKit
internal import FoundationEssentials
internal import Glibc
internal import LinuxPlatform
internal import Releases

/// Why the engines can't do something. The text has full sentences, and no secrets.
struct DataFailure: Error, Hashable, CustomStringConvertible {
    let description: String
    /// The same as a clause.
    let reason: String
    /// Whether the helper's input has ended early, which is no fault of this node.
    private(set) var isFromSource = false

    init(_ description: String, reason: String? = nil) {
        (self.description, self.reason) = (
            description, reason ?? String(description.dropLast(description.last == "." ? 1 : 0))
        )
    }

    init(reason: String, isFromSource: Bool = false) {
        self.init(reason.asSentence, reason: reason)
        self.isFromSource = isFromSource
    }
}

/// The client of the script `data/helper`, which runs the engines as root.
enum DataHelper {
    enum Engine: String { case etcd, postgres }

    /// What is on this node's card, and what runs.
    struct Status: Equatable {
        var installed: Set<ObjectID> = []
        /// The generations with data of etcd.
        var etcd: Set<String> = []
        /// The position of PostgreSQL's last checkpoint, for each generation with its data.
        var checkpoints: [String: UInt64] = [:]
        /// The last generation whose etcd this node has seen.
        var founded: String?
        /// The generation and the ID of the engines that each one runs with.
        var running: [Engine: String] = [:]
        var plan: DataPlan?

        func hasData(of engine: Engine, in generation: String) -> Bool {
            engine == .etcd ? etcd.contains(generation) : checkpoints[generation] != nil
        }
    }

    /// Only `bramble.service` sets the variable. It has no default, so that a test never uses its host's services.
    static let path = getenv("BRAMBLE_DATA").map { String(cString: $0) }
    static let folder = "/var/lib/bramble-data"
    static let unit = "bramble-data.socket"

    /// Whether the card has room for some more of the log and the tables.
    static var hasRoom: Bool { Directory.freeBytes(in: folder) ?? .max > 64 << 20 }

    /// Sends a command, and returns the lines of its output.
    @discardableResult
    static func call(_ words: String..., timeout: Duration = .seconds(120)) async throws(DataFailure) -> [String] {
        do throws(HelperConnection.Failure) {
            return try await HelperConnection.call(words.joined(separator: " "), at: path, unit: unit, timeout: timeout)
            { $0 }
        } catch {
            throw DataFailure("\(error).", reason: error.reportedReason)
        }
    }

    /// Returns a text as one word of a command.
    static func encode(_ text: String) -> String { Data(text.utf8).base64EncodedString() }

    /// Runs statements as PostgreSQL's superuser, and returns the rows.
    @discardableResult
    static func sql(_ statements: String) async throws(DataFailure) -> [String] {
        try await call("sql", encode(statements))
    }

    static func status() async throws(DataFailure) -> Status {
        var status = Status()
        for line in try await call("status") {
            let words = line.split(separator: " ", maxSplits: 2).map(String.init) + ["", "", ""]
            switch words[0] {
            case "engines": status.installed.formUnion([ObjectID(words[1])].compactMap { $0 })
            case "etcd": status.etcd.insert(words[1])
            case "postgres": status.checkpoints[words[1]] = UInt64(words[2]) ?? 0
            case "founded": status.founded = words[1]
            case "running": if let engine = Engine(rawValue: words[1]) { status.running[engine] = words[2] }
            case "plan":
                status.plan = Data(base64Encoded: words[1]).flatMap { try? JSONCoding.decode(DataPlan.self, from: $0) }
            default: continue
            }
        }
        return status
    }

    /// Has root verify and keep a file of the store. Returns the fields of its manifest.
    @discardableResult
    static func install(_ file: ObjectID, from store: ObjectStore) async throws(DataFailure) -> [String: String] {
        let lines: [String]
        do throws(DataFailure) {
            lines = try await HelperStream.write("install \(file)") {
                try await HelperStream.read(file: store.filePath(of: file), to: $0)
            }
        } catch {
            throw DataFailure("The database engines can't be installed: \(error.reason).")
        }
        let pairs = lines.map { $0.split(separator: "=", maxSplits: 1).map(String.init) }.filter { $0.count == 2 }
        return Dictionary(pairs.map { ($0[0], $0[1]) }) { first, _ in first }
    }
}
