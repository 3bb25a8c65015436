import Foundation
import LinuxPlatform
import Releases
import Testing
import Wire

@testable import BrambleDaemon
@testable import TestSupport

@Suite("Watching the folder of a cluster without a site")
struct FolderChangeDebouncerTests {
    private let folder: TemporaryFolder
    private var watch = FolderChangeDebouncer()

    init() throws {
        folder = try TemporaryFolder()
        try write("welcome", to: "index.html")
    }

    private func write(_ text: String, to name: String) throws {
        try text.write(toFile: folder.file(name), atomically: false, encoding: .utf8)
    }

    /// When a look each second finds that a copy is finished; nil if none does for an hour.
    private mutating func finish(from start: Int64) throws -> Int64? {
        let scan = try SiteScan(of: folder.path)
        return (start...start + 3600).first { second in
            watch.recordScan(scan, at: Instant.zero.advanced(by: .seconds(second)))
        }
    }

    @Test("a folder that stays as it was has nothing new")
    mutating func same() throws {
        #expect(try finish(from: 0) == nil)
    }

    @Test("a copy is finished once nothing has changed for a while, and once only")
    mutating func copied() throws {
        _ = watch.recordScan(try SiteScan(of: folder.path), at: .zero)
        try write("my own page", to: "index.html")
        #expect(!watch.recordScan(try SiteScan(of: folder.path), at: Instant.zero.advanced(by: .seconds(5))))
        try write("body {}", to: "style.css")
        #expect(try finish(from: 20) == 35)
        #expect(try finish(from: 36) == nil)
    }

    @Test("a copy that ends between the import and the first scan is detected")
    mutating func copiedEarly() throws {
        watch = FolderChangeDebouncer(baseline: try SiteScan(of: folder.path))
        try write("my own page", to: "index.html")
        #expect(try finish(from: 0) == 15)
    }

    @Test("a file that rsync is still copying is waited for, but not for ever")
    mutating func rsync() throws {
        _ = watch.recordScan(try SiteScan(of: folder.path), at: .zero)
        try write("my own page", to: "index.html")
        try write("a part", to: ".film.mp4.k3Xz9Q")
        #expect(try finish(from: 100) == 700)
    }
}
