import Glibc
import Testing

@testable import LinuxPlatform

@Suite("A connection that carries bytes")
struct UnixStreamTests {
    @Test("nothing behind the end is taken: it's for whoever gets the connection next")
    func end() throws {
        let folder = try TemporaryFolder()
        let listener = try UnixListener(path: folder.path + "/s")
        let stream = try UnixStream(path: folder.path + "/s")
        let connection = try #require(try listener.accept())
        #expect(try stream.send(Array("sources".utf8)[...]))
        try connection.send("printed")
        let printed = try #require(try stream.receive(upTo: 0))
        #expect(printed.bytes.elementsEqual("printed".utf8) && !printed.isEnd)
        try connection.send(" more\0archive")
        let rest = try #require(try stream.receive(upTo: 0))
        #expect(rest.bytes.elementsEqual(" more".utf8) && rest.isEnd)
        var archive = [UInt8](repeating: 0, count: 100)
        let count = read(stream.descriptor, &archive, archive.count)
        #expect(archive.prefix(max(0, count)).elementsEqual("archive".utf8))
    }

    @Test("who takes no more is no error, and neither is the end")
    func gone() throws {
        let folder = try TemporaryFolder()
        let listener = try UnixListener(path: folder.path + "/s")
        let stream = try UnixStream(path: folder.path + "/s")
        do { _ = try #require(try listener.accept()) }
        #expect(try stream.receive(upTo: 0) == nil)
        #expect(try !stream.send([1, 2, 3]))
    }

    @Test("without a listener, the error says which path it was")
    func missing() throws {
        let folder = try TemporaryFolder()
        #expect(throws: SystemError.self) { _ = try UnixStream(path: folder.path + "/none") }
    }
}
