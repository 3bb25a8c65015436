internal import Glibc
public import Wire

/// The evdev device of the push button that the overlay `bramble-button` describes to the `gpio-keys` driver.
public final class ButtonDevice: Sendable {
    /// What the kernel reports.
    public enum Input: Hashable, Sendable {
        /// The level has changed, at this time of the monotonic clock.
        case edge(isDown: Bool, at: Instant)
        /// The kernel's queue has overflowed (SYN_DROPPED).
        case lost
    }

    /// `struct input_event`.
    private struct Record {
        var (seconds, microseconds): (UInt, UInt) = (0, 0)
        var (type, code): (UInt16, UInt16) = (0, 0)
        var value: Int32 = 0
    }

    /// EV_KEY with KEY_WPS_BUTTON, on which neither the console nor logind acts.
    private static let key: (UInt16, UInt16) = (1, 0x211)
    /// EV_SYN with SYN_DROPPED.
    private static let dropped: (UInt16, UInt16) = (0, 3)
    /// EVIOCSCLOCKID.
    private static let setClock: UInt = 0x4004_45A0
    /// EVIOCGKEY for all keys: a bit for each, in 96 bytes.
    private static let getKeys: (request: UInt, size: Int) = (0x8060_4518, 96)

    private let file: Descriptor
    /// Whether the button was down when the device was opened.
    public let wasDown: Bool

    /// Opens the device, without blocking.
    public init(path: String) throws(SystemError) {
        let descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw .fromErrno("open the button \(path)") {
                $0 == EACCES || $0 == EPERM ? "Allow the service's user to read it." : nil
            }
        }
        let file = Descriptor(owning: descriptor)
        // gpio-keys queues the current level as an edge, but only for the device's first reader.
        let initial = try Self.read(file.rawValue)
        var clock = CLOCK_MONOTONIC
        // A pipe has no clock to set: its writer supplies the times.
        guard ioctl(file.rawValue, Self.setClock, &clock) == 0 || errno == ENOTTY else {
            throw .fromErrno("set the clock of the button \(path)")
        }
        var keys = [UInt8](repeating: 0, count: Self.getKeys.size)
        if ioctl(file.rawValue, Self.getKeys.request, &keys) >= 0 {
            wasDown = keys[Int(Self.key.1) / 8] & (1 << (Self.key.1 % 8)) != 0
        } else {
            wasDown = if case .edge(true, _)? = initial.last { true } else { false }
        }
        self.file = file
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { file.rawValue }

    /// Returns what is queued, without blocking. Throws `ENODEV` if the device is gone.
    public func read() throws(SystemError) -> [Input] { try Self.read(file.rawValue) }

    private static func read(_ descriptor: Int32) throws(SystemError) -> [Input] {
        var inputs: [Input] = []
        var record = Record()
        while true {
            let count = withUnsafeMutableBytes(of: &record) { Glibc.read(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EAGAIN { return inputs }
            guard count == MemoryLayout<Record>.size else {
                throw SystemError(operation: "read the button", code: count < 0 ? errno : ENODEV)
            }
            if (record.type, record.code) == dropped { inputs.append(.lost) }
            // The value 2 is a key repeat.
            guard (record.type, record.code) == key, record.value == 0 || record.value == 1 else { continue }
            let nanoseconds =
                Int64(UInt32(clamping: record.seconds)) * 1_000_000_000
                + Int64(UInt32(clamping: record.microseconds)) * 1000
            inputs.append(.edge(isDown: record.value == 1, at: Instant(nanoseconds: nanoseconds)))
        }
    }
}
