import LinuxPlatform
import Releases
import Testing
import Wire

@testable import BrambleDaemon
@testable import TestSupport

struct FolderImportRetryTests {
    private let missing = FolderImportRetry.Snapshot(scan: .failure(.missing(directory: "/site")), freeBytes: 1000)

    private func at(_ seconds: Int64) -> Instant { Instant.zero.advanced(by: .seconds(seconds)) }

    @Test("a directory that has changed is tried at once")
    func changed() throws {
        let retry = FolderImportRetry(after: .missing(directory: "/site"), given: missing, earlier: nil, at: at(0))
        #expect(!retry.shouldRetry(given: missing, at: at(1)))
        let directory = try TemporaryFolder()
        let there = FolderImportRetry.Snapshot(scan: .success(try SiteScan(of: directory.path)), freeBytes: 1000)
        #expect(retry.shouldRetry(given: there, at: at(1)))
    }

    @Test("one that has not is tried after pauses that grow, up to an hour")
    func backsOff() {
        var retry = FolderImportRetry(after: .store(.diskFailing(path: "x")), given: missing, earlier: nil, at: at(0))
        var now: Int64 = 0
        var pauses: [Int64] = []
        for _ in 0..<12 {
            var pause: Int64 = 1
            while !retry.shouldRetry(given: missing, at: at(now + pause)) { pause += 1 }
            pauses.append(pause)
            now += pause
            retry = FolderImportRetry(
                after: .store(.diskFailing(path: "x")), given: missing, earlier: retry, at: at(now))
        }
        #expect(pauses == [5, 10, 20, 40, 80, 160, 320, 640, 1280, 2560, 3600, 3600])
    }

    @Test("a file that never stops changing is tried after pauses that grow, though its folder looks new each time")
    func unfinished() throws {
        let directory = try TemporaryFolder()
        var retry: FolderImportRetry?
        var now: Int64 = 0
        var pauses: [Int64] = []
        for round in 0..<6 {
            try TestFiles.write(String(repeating: "x", count: round), to: directory.file("log.txt"))
            let sight = FolderImportRetry.Snapshot(scan: .success(try SiteScan(of: directory.path)), freeBytes: 1000)
            var pause: Int64 = 0
            while retry?.shouldRetry(given: sight, at: at(now + pause)) == false { pause += 1 }
            pauses.append(pause)
            now += pause
            let error: ImportError? = round == 2 ? .fileKeptChanging(file: "log.txt") : nil
            retry = FolderImportRetry(after: error, given: sight, earlier: retry, at: at(now))
        }
        #expect(pauses == [0, 5, 10, 20, 40, 60])
    }

    @Test("a full disk is not filled again before it has more room")
    func full() {
        let retry = FolderImportRetry(after: .store(.noSpace(path: "x")), given: missing, earlier: nil, at: at(0))
        var sight = missing
        #expect(!retry.shouldRetry(given: sight, at: at(1 << 30)))
        sight.freeBytes = 1100
        #expect(!retry.shouldRetry(given: sight, at: at(1 << 30)))
        sight.freeBytes = 1101
        #expect(retry.shouldRetry(given: sight, at: at(1)))
    }

    @Test("looking takes a twentieth of the time at most", arguments: [(1, 5000), (250, 5000), (1000, 20000)])
    func pace(look: Int64, pause: Int64) {
        var sight = missing
        sight.duration = .milliseconds(look)
        let retry = FolderImportRetry(after: nil, given: sight, earlier: nil, at: at(0))
        #expect(retry.scanInterval == .milliseconds(pause))
    }
}
