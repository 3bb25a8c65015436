import Backups
import ClusterState
import Wire

extension FuzzTarget {
    /// What a restore takes from a file: what waited for a confirmation, a record of apps' state, and a name in a tar.
    static let restoreInputs = FuzzTarget("restore-inputs", maxLength: 1000) {
        var state = RestoredState(source: NodeID(high: 1, low: 2), name: "pi-oak", apps: ["guestbook"], bytes: 9)
        state.assign(to: nil, members: [NodeID(high: 3, low: 4)])
        var writer = ByteWriter()
        state.write(to: &writer)
        let held = HeldSettings(
            edits: [SettingEdit(SettingKey(["dns", "ttl"]), to: "\"2min\"")], leaseIdentity: Array(0..<16))
        let texts = [held.value ?? "", "var/lib/private/bramble-app/guestbook/db", "bramble/store/active"]
        return [writer.bytes] + texts.map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        if let held = HeldSettings(value: text), let value = held.value {
            try require(HeldSettings(value: value) == held, "what waits changes when it is written again")
        }
        var reader = ByteReader(bytes)
        var (cardReader, backupsReader) = (reader, reader)
        _ = try? StateBackups(from: &backupsReader)
        let cardApps = (try? CardState(from: &cardReader))?.apps ?? []
        for app in cardApps + ((try? RestoredState(from: &reader))?.apps ?? []) {
            try require(!app.isEmpty && !app.contains("/") && !app.contains("."), "an app's name is a path")
        }
        let path = text.split(separator: "/").map(String.init)
        if case .app(let app, let depth)? = DataFolderEntry(path) {
            try require(path[depth - 1] == app && !path.contains(".."), "an entry leads out of its app's folder")
        }
    }
}
