import ClusterState
import LinuxPlatform
import Publishing
import Releases
import Testing
import Wire

@testable import Backups

@Suite("Backups that earlier versions have made")
struct BackupFixtureTests {
    private func read(_ name: String) throws -> [UInt8] {
        try WholeFile.read("\(#filePath.parentDirectory.parentDirectory)/Fixtures/\(name)", limit: 1 << 20)
    }

    @Test("the first version of the format opens with all that its cluster had")
    func version1() throws {
        let key = try #require(RecoveryKey(parsing: String(decoding: try read("version-1.key"), as: UTF8.self)))
        let backup = try ReadBackup(decrypt(read("version-1.tar.age"), with: key))
        let (index, cluster) = (backup.summary.index, try #require(backup.cluster))
        #expect(key.fingerprint == "2209da35" && index.time == 1_798_349_669 && index.optedOut == ["cache"])
        #expect(index.sites.map(\.host) == [nil, "blog.example.org", "guestbook.bramble-app", "shop.example.org"])

        func page(_ release: PublishedRelease) -> String? {
            let object = backup.manifests[release.edition.release]?.files["index.html"]?.object
            return object.flatMap { backup.objects[$0] }.map { String(decoding: $0, as: UTF8.self) }
        }
        let releases = ReleaseList(cluster.records).releases
        #expect(releases.prefix(3).map(page) == ["current", "first", "draft"] && releases[2].isDraft)
        #expect(ReleaseList(cluster.records, of: HostName("blog.example.org")).current.flatMap(page) == "blog")

        #expect(cluster.values[SettingKey(["http", "idle_timeout"])] == "\"32s\"")
        #expect(cluster.values[SettingKey(["app", "guestbook"])]?.contains("hush") == true)
        #expect(cluster.values[SettingKey(["protect", "/private", "users", "ann"])] != nil)
        #expect(StoredRecoveryKey(cluster.values).key == key && StoredRecoveryKey(cluster.values).isSaved)
        #expect(cluster.records.tokens.count == 4 && cluster.records.password(.admin) != nil)
        #expect(cluster.records.authority != nil && cluster.records[RecordKey<Issuance.Account>.acmeAccount] != nil)

        let state = try #require(index.states.first)
        #expect(state.app == "guestbook" && state.node == "n1" && backup.summary.missing.isEmpty)
        #expect(String(decoding: backup.states[state] ?? [], as: UTF8.self).contains("Ann was here"))
    }
}
