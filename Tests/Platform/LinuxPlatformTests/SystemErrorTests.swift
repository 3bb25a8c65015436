import Glibc
import Testing

@testable import LinuxPlatform

struct SystemErrorTests {
    /// As a call does that is made while a message is put together.
    private func word() -> String {
        errno = 0
        return "something"
    }

    @Test("an error is that of the call, whatever else is called for its words and its advice")
    func number() {
        errno = EACCES
        let error = SystemError.fromErrno("do \(word())") { code in code == EACCES ? "Use sudo for \(word())." : nil }
        #expect(error.description == "can't do something: Permission denied. Use sudo for something.")
        #expect(throws: SystemError(operation: "do something", code: ENOENT)) {
            errno = ENOENT
            try check(-1, "do \(word())")
        }
        #expect(throws: SystemError(operation: "do something", code: EBADF)) {
            errno = EBADF
            _ = try Descriptor(-1, "do \(word())")
        }
    }

    @Test(
        "who may not ask the daemon is told that, and to use sudo",
        .enabled(if: FileCredentials.canImpersonate && FileCredentials.User("nobody") != nil))
    func forbiddenSocket() throws {
        let folder = try TemporaryFolder()
        chmod(folder.path, 0o755)
        let path = folder.path + "/control.sock"
        let listener = try UnixListener(path: path)
        let nobody = try #require(FileCredentials.User("nobody"))
        let result = FileCredentials.withCredentials(of: nobody) { Result { try UnixClient(path: path) } }
        let error = #expect(throws: SystemError.self) { _ = try result.get() }
        #expect(error?.description == "can't reach bramble at \(path): Permission denied. Use sudo.")
        #expect(try listener.accept() == nil)
    }

    @Test("what is written in part is an error, too")
    func partly() throws {
        var ends: [Int32] = [-1, -1]
        #expect(pipe(&ends) == 0)
        let writing = Descriptor(owning: ends[1])
        _ = fcntl(writing.rawValue, F_SETFL, O_NONBLOCK)
        let isWritten = writing.writeAll([UInt8](repeating: 1, count: 1 << 20))
        let code = errno
        close(ends[0])
        #expect(!isWritten && code == EIO)
    }
}
