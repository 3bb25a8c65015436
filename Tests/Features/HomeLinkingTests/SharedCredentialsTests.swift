import ClusterState
import Testing

@testable import HomeLinking
@testable import HomeRecords

struct SharedCredentialsTests {
    @Test("the tunnel this-home counts as received only if another home has written it", arguments: [1, 2] as [UInt64])
    func unsharedTunnel(author: UInt64) {
        let (key, own) = (SettingKey(["tunnel", "this-home"]), HomeID(1))
        let entry = SyncEntry(
            value: .text("{ kind = \"cloudflare\" }"),
            stamp: SyncStamp(counter: 1, home: HomeID(author), seen: [HomeID(author): 1]))
        let edits = SettingRegisters.edits(for: [SyncUpdate(.setting(key), entry, basis: nil)])
        let store = SettingsStore(.firstFile, values: SettingValues().applying(edits), baseline: FileBaseline())
        #expect(SharedCredentials(store, own: own).received.map(\.secret) == (author == 1 ? [] : [key]))
    }
}
