import Glibc
import LinuxPlatform
import Testing

@Suite("Temporary folders")
struct TemporaryFolderTests {
    @Test("removal includes hidden and non-UTF-8 names, and follows no symbolic link")
    func removal() throws {
        let (folder, other) = (try TemporaryFolder(), try TemporaryFolder())
        try Directory.create(folder.filePath(".hidden/sub"))
        try Directory.create(other.filePath("kept"))
        #expect(symlink(other.path, folder.filePath("link")) == 0)
        let oddName = (Array(folder.filePath("").utf8) + [0xFF, 0]).map { CChar(truncatingIfNeeded: $0) }
        #expect(mkdir(oddName, 0o700) == 0)
        folder.remove()
        #expect(access(folder.path, F_OK) != 0)
        #expect(access(folder.path + ".removed", F_OK) != 0)
        #expect(access(other.filePath("kept"), F_OK) == 0)
    }
}
