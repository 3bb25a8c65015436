import Testing
import Wire

@testable import BackupRestore

@Suite("One-time links to a backup")
struct BackupDownloadsTests {
    @Test("a link works once, only for its client, and not after it has expired")
    func links() throws {
        let (ann, bob) = (try #require(IPAddress("10.0.0.1")), try #require(IPAddress("10.0.0.2")))
        let downloads = BackupDownloads(lifetime: .seconds(3600))
        let id = downloads.add(fileName: "a", for: ann).id
        #expect(downloads.start(id, for: bob) == nil && downloads.start(String(id.dropLast()), for: ann) == nil)
        #expect(downloads.start(id, for: ann)?.state == .running)
        #expect(downloads.start(id, for: ann) == nil)
        for _ in 0..<100 { _ = downloads.add(fileName: "b", for: bob) }
        #expect(downloads[id]?.state == .running)

        let expiring = BackupDownloads(lifetime: .zero)
        let expired = expiring.add(fileName: "a", for: ann).id
        #expect(expiring.start(expired, for: ann) == nil && expiring[expired]?.state == .failed)
    }
}
