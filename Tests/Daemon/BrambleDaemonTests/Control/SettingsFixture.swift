import ControlAPI
import Testing

@testable import BrambleDaemon
@testable import ClusterState
@testable import Settings

/// One node's settings, on which commands take effect at once.
struct SettingsFixture {
    static let hash = "$2b$10$IVCgVO76RF1H0Bcg8uHT9us41ybJkSEVEtsj1OVbYddcYSkpCCf/a"
    static let privatePath = "[[protect]]\npath = \"/private\"\nusers = { ann = \"\(hash)\" }\n"
    static let app = "[[app]]\nname = \"book\"\npath = \"/book\"\nport = 8000\nenv = { URL = \"hunter2\" }\n"

    var file: Configuration.LoadResult
    var store = SettingsStore()
    var name = "n1"
    /// The nonce of the next change. Of two concurrent changes, the one with the higher nonce wins.
    var nonce: UInt64 = 0x1111 << 48

    /// Creates a node whose cluster has the settings of its file, as change 1.
    init(_ text: String = "") throws {
        file = try Self.parse(text)
        store.baseline = FileBaseline(file.baselineValues)
        write(file.clusterValues.map { SettingEdit($0.key, to: $0.value) }, source: .firstFile)
    }

    static func parse(_ text: String) throws -> Configuration.LoadResult {
        let file = Configuration.parse(text, file: "bramble.toml", hostName: "pi")
        try #require(!file.isRejected, "\(file.problems)")
        return file
    }

    var commands: SettingsCommands { SettingsCommands(file: file, store: store) }

    mutating func stamp(_ source: ChangeStamp.Source) -> ChangeStamp {
        nonce += 1
        return ChangeStamp(number: store.shared.number + 1, nonce: nonce, source: source, author: name, time: 0)
    }

    mutating func write(_ edits: [SettingEdit], source: ChangeStamp.Source) {
        let stamp = stamp(source)
        store.shared.write(edits, stamp: stamp)
    }

    /// Commits the change that a request plans, and returns its report.
    @discardableResult
    mutating func run(_ request: SettingsRequest) throws -> SettingsChangeReport {
        guard case .submit(let plan) = try commands.evaluate(request) else { throw SettingsRefusal("not a change") }
        write(plan.proposal.edits, source: plan.proposal.source)
        store.baseline = plan.proposal.baseline ?? store.baseline
        return plan.report
    }

    mutating func set(_ path: String, _ value: String) throws { try run(.set(path: path, value: value)) }

    func reply(_ request: SettingsRequest) throws -> ControlReply {
        guard case .reply(let reply) = try commands.evaluate(request) else { throw SettingsRefusal("a change") }
        return reply
    }

    func get(_ path: String) throws -> String? { try reply(.get(path: path)).setting?.text }

    func history() throws -> [SettingsHistoryEntry] { try reply(.history).history ?? [] }

    /// The error for a request; empty if there is none.
    func refusal(_ request: SettingsRequest) -> String {
        do {
            _ = try commands.evaluate(request)
            return ""
        } catch {
            return "\(error)"
        }
    }

    /// Returns a node on the other side of a split, whose changes win.
    func split() -> SettingsFixture {
        var other = self
        (other.name, other.nonce) = ("n2", 0xABCD << 48)
        return other
    }
}
