import ClusterState
import Testing

@testable import Settings

/// Files, keys and editors for the tests of the cluster's settings.
enum Sample {
    static let hash = "$2b$10$IVCgVO76RF1H0Bcg8uHT9us41ybJkSEVEtsj1OVbYddcYSkpCCf/a"
    static let otherHash = "$2y$05$abcdefghijklmnopqrstuuHNbAKRhpaujgo33bRWs.NLUTJO3lOy2"
    static let hmacKey = "c2VjcmV0LWhtYWM"
    static let password = "hunter2"
    static let clusterKey = String(repeating: "0a1b", count: 16)
    static let secrets = [hash, otherHash, hmacKey, password, clusterKey]

    static let app = "[[app]]\nname = \"book\"\npath = \"/book\"\nport = 8000\n"
    static let privatePath = "[[protect]]\npath = \"/private\"\nusers = { ann = \"\(hash)\" }\n"

    /// A file with every kind of key and of secret.
    static let full = """
        cluster.key = "\(clusterKey)"
        floating.address = "192.168.1.250"
        https = { redirect = true, eab_key_id = "id", eab_hmac_key = "\(hmacKey)" }
        sites."blog.example.org".listings = true
        service = [{ port = 5432 }]
        \(privatePath)\(app)env = { URL = "\(password)" }

        """

    static func file(_ text: String = "") throws -> Configuration.LoadResult {
        let file = Configuration.parse(text, file: "bramble.toml", hostName: "pi")
        try #require(!file.isRejected, "\(file.problems)")
        return file
    }

    static func values(_ text: String) throws -> SettingValues { try file(text).clusterValues }

    static func key(_ path: String) -> SettingKey { SettingKey(LineParser.path(path)?.map(\.text) ?? []) }

    static func edit(_ path: String, _ value: String?) -> SettingEdit { SettingEdit(key(path), to: value) }

    /// Resolves values that are given by path, oldest first.
    static func resolve(_ values: KeyValuePairs<String, String>, file text: String = "") throws -> ResolvedConfiguration
    {
        ResolvedConfiguration(file: try file(text), values: values.map { (key: key($0.key), value: $0.value) })
    }

    /// An editor for a cluster that has the settings of `cluster` plus `extra`.
    static func editor(
        _ cluster: String = full, extra: [SettingEdit] = [], file text: String = ""
    ) throws -> SettingsEditor {
        SettingsEditor(file: try file(text), values: try values(cluster).applying(extra))
    }

    /// The message of the error that `body` throws; empty if it doesn't throw.
    static func message(_ body: () throws -> Any) -> String {
        do {
            _ = try body()
            return ""
        } catch {
            return "\(error)"
        }
    }
}
