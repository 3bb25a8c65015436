import Glibc
import LinuxPlatform
import Testing
import Wire

@testable import Settings
@testable import TestSupport

@Suite("State files")
struct StateFileTests {
    /// A text file without a checksum, in the directory of a node that has started.
    private static func file(in directory: String) throws -> StateFile {
        _ = try NodeFiles(directory: directory).startSession(hasCurrentCopies: true)
        let file = StateFile(.sshKeys, in: directory)
        try file.write("old\n")
        return file
    }

    @Test("any flipped bit and any cut in either copy is survived", arguments: ["", ".copy"])
    func oneCopy(suffix: String) throws {
        let directory = try TemporaryFolder()
        let file = try Self.file(in: directory.path)
        let bytes = try WholeFile.read(file.path + suffix, limit: 100)
        for index in bytes.indices {
            var flipped = bytes
            flipped[index] ^= 1 << (index % 8)
            for damaged in [flipped, Array(bytes[..<index])] {
                try AtomicFile.write(damaged, to: file.path + suffix)
                #expect(try file.read() == "old\n")
            }
        }
        #expect(StateRepair(NodeFiles(directory: directory.path)).repaired == [.sshKeys])
    }

    @Test("the loss of both copies differs from a removal")
    func bothCopies() throws {
        let directory = try TemporaryFolder()
        let file = try Self.file(in: directory.path)
        for suffix in ["", ".copy"] { unlink(file.path + suffix) }
        #expect(StateRepair(NodeFiles(directory: directory.path)).lost == [.sshKeys])
        try file.remove()
        #expect(StateRepair(NodeFiles(directory: directory.path)).lost.isEmpty)
    }

    @Test("a power cut between the two renames is no damage")
    func powerCut() throws {
        let directory = try TemporaryFolder()
        let file = try Self.file(in: directory.path)
        let oldCopy = try TestFiles.read(file.path + ".copy")
        try file.write("new\n")
        rename(file.path + ".copy", file.path + ".copy.new")
        try TestFiles.write(oldCopy, to: file.path + ".copy")
        #expect(try !file.repair())
        unlink(file.path)
        #expect(try StateFile(.sshKeys, in: directory.path).read() == "new\n")
    }

    @Test("what an earlier version writes or removes is no damage", arguments: ["new\n", nil])
    func earlierVersion(text: String?) throws {
        let directory = try TemporaryFolder()
        let file = try Self.file(in: directory.path)
        try TestFiles.write("node 000102030405060708090a0b0c0d0e0f\nboot 7\n", to: directory.file("identity"))
        if let text { try TestFiles.write(text, to: file.path) } else { unlink(file.path) }
        let repair = StateRepair(NodeFiles(directory: directory.path))
        #expect(repair.repaired.isEmpty && repair.lost.isEmpty)
        #expect(try NodeFiles(directory: directory.path).startSession(hasCurrentCopies: true).bootCounter == 8)
        #expect(try StateFile(.sshKeys, in: directory.path).read() == text)
    }
}
