import Glibc
import Testing
import Wire

@testable import LinuxPlatform

@Suite("The button's input device")
struct ButtonDeviceTests {
    /// A `struct input_event` of a 64-bit little-endian kernel.
    private static func event(_ type: Int, _ code: Int, _ value: Int, seconds: Int = 7) -> [UInt8] {
        [seconds, 250_000, type | code << 16 | value << 32].flatMap { word in
            (0..<8).map { UInt8(truncatingIfNeeded: word >> ($0 * 8)) }
        }
    }

    /// Runs `body` with the path of a FIFO and its writing end.
    private func withPipe(_ body: (String, borrowing Descriptor) throws -> Void) throws {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        let path = folder.filePath("button")
        try #require(mkfifo(path, 0o600) == 0)
        try body(path, try Descriptor(open(path, O_RDWR | O_CLOEXEC), "open the pipe"))
    }

    @Test("edges and overflows are reported, and other keys, repeats and synchronization are not")
    func events() throws {
        try withPipe { path, pipe in
            let device = try ButtonDevice(path: path)
            let events = [(1, 0x211, 1), (0, 0, 0), (1, 116, 1), (1, 0x211, 2), (0, 3, 0), (1, 0x211, 0)]
            let isWritten = pipe.writeAll(events.flatMap { Self.event($0, $1, $2) })
            #expect(isWritten && !device.wasDown)
            let time = Instant(nanoseconds: 7_250_000_000)
            #expect(try device.read() == [.edge(isDown: true, at: time), .lost, .edge(isDown: false, at: time)])
            #expect(try device.read().isEmpty)
        }
    }

    @Test("a press that is queued on opening is the level, and no edge")
    func downAtStart() throws {
        try withPipe { path, pipe in
            let isWritten = pipe.writeAll(Self.event(1, 0x211, 1) + Self.event(0, 0, 0))
            let device = try ButtonDevice(path: path)
            #expect(isWritten && device.wasDown)
            #expect(try device.read().isEmpty)
        }
    }

    @Test(
        "a missing device and one that ends are errors", arguments: [("/nonexistent", ENOENT), ("/dev/null", ENODEV)])
    func errors(path: String, code: Int32) {
        let error = #expect(throws: SystemError.self) { try ButtonDevice(path: path) }
        #expect(error?.code == code)
    }
}
