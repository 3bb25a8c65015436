internal import CSystemd
internal import Glibc
internal import Wire

/// A failed D-Bus call: an errno, a message and, if there was an error reply, its name, such as
/// `org.freedesktop.DBus.Error.NoReply`.
struct BusError: Error {
    var name = ""
    let code: Int32
    let message: String

    init(code: Int32) {
        self.code = code
        message = SystemError(operation: "", code: code).reason
    }

    init(_ error: sd_bus_error, code: Int32) {
        let fallback = BusError(code: code)
        self.code = code
        name = error.name.map { String(cString: $0) } ?? ""
        message = error.message.map { String(cString: $0) } ?? fallback.message
    }
}

/// A connection to the D-Bus system bus through libsystemd, confined to one thread.
///
/// Uses only the non-variadic sd-bus functions, because Swift cannot call the others.
final class SystemBus {
    private let bus: OpaquePointer

    /// How long to wait for a reply. Working services reply within milliseconds.
    private static let callTimeout = Duration.seconds(2)

    /// Connects without waiting for the bus handshake, which the first call completes.
    init() throws(SystemError) {
        var opened: OpaquePointer?
        let code = sd_bus_open_system(&opened)
        guard code >= 0, let opened else {
            throw SystemError(operation: "reach the system's message bus (D-Bus)", code: -code)
        }
        bus = opened
    }

    /// Closing the connection also ends its subscriptions and everything it requested.
    deinit { sd_bus_close_unref(bus) }

    /// The file descriptor to poll for `interest`.
    var descriptor: Int32 { sd_bus_get_fd(bus) }

    var interest: Poller.Interest {
        let events = sd_bus_get_events(bus)
        return events & Int32(POLLOUT) != 0 ? [.readable, .writable] : .readable
    }

    /// When to call `nextMessage()` even if the descriptor is not ready; in the past if messages are already queued.
    var deadline: Instant? {
        var microseconds: UInt64 = .max
        guard sd_bus_get_timeout(bus, &microseconds) > 0, microseconds != .max else { return nil }
        return Instant(nanoseconds: Int64(clamping: microseconds) &* 1000)
    }

    /// Calls a method and waits for the reply. Auto-start is off, so a service that an administrator stopped stays
    /// stopped.
    @discardableResult
    func call(
        _ destination: String, _ path: String, _ interface: String, _ member: String, _ arguments: [BusValue] = []
    ) throws(BusError) -> BusMessage {
        var message: OpaquePointer?
        try check(sd_bus_message_new_method_call(bus, &message, destination, path, interface, member))
        guard let message else { throw BusError(code: ENOMEM) }
        let request = BusMessage(message)
        try check(sd_bus_message_set_auto_start(message, 0))
        for argument in arguments { try check(argument.append(to: message)) }
        var error = sd_bus_error()
        defer { sd_bus_error_free(&error) }
        var reply: OpaquePointer?
        let timeout = UInt64(Self.callTimeout.wholeNanoseconds / 1000)
        let code = withExtendedLifetime(request) { sd_bus_call(bus, message, timeout, &error, &reply) }
        guard code >= 0, let reply else {
            throw BusError(error, code: -code)
        }
        return BusMessage(reply)
    }

    /// Returns the next incoming message, or nil if there is none. Never blocks; throws if the connection is lost.
    func nextMessage() throws(SystemError) -> BusMessage? {
        while true {
            var message: OpaquePointer?
            let code = sd_bus_process(bus, &message)
            guard code >= 0 else {
                throw SystemError(operation: "read from the system's message bus (D-Bus)", code: -code)
            }
            if let message { return BusMessage(message) }
            if code == 0 { return nil }
        }
    }

    private func check(_ code: Int32) throws(BusError) {
        guard code < 0 else { return }
        throw BusError(code: -code)
    }
}

/// An argument of a D-Bus method call.
enum BusValue {
    case string(String)
    case int32(Int32)
    case uint32(UInt32)
    case uint16(UInt16)
    case bytes([UInt8])

    func append(to message: OpaquePointer) -> Int32 {
        switch self {
        case .string(let text): text.withCString { sd_bus_message_append_basic(message, Self.typeCode("s"), $0) }
        case .int32(let value):
            withUnsafePointer(to: value) { sd_bus_message_append_basic(message, Self.typeCode("i"), $0) }
        case .uint32(let value):
            withUnsafePointer(to: value) { sd_bus_message_append_basic(message, Self.typeCode("u"), $0) }
        case .uint16(let value):
            withUnsafePointer(to: value) { sd_bus_message_append_basic(message, Self.typeCode("q"), $0) }
        case .bytes(let bytes): sd_bus_message_append_array(message, Self.typeCode("y"), bytes, bytes.count)
        }
    }

    /// Converts a D-Bus signature letter to its C type code.
    static func typeCode(_ letter: Unicode.Scalar) -> CChar { CChar(truncatingIfNeeded: letter.value) }
}

/// A received D-Bus message. Arguments are read in order; each reader returns nil if the next one has another type.
final class BusMessage {
    private let message: OpaquePointer

    init(_ message: OpaquePointer) { self.message = message }

    deinit { sd_bus_message_unref(message) }

    var sender: String { string(sd_bus_message_get_sender(message)) }
    var path: String { string(sd_bus_message_get_path(message)) }
    var interface: String { string(sd_bus_message_get_interface(message)) }
    var member: String { string(sd_bus_message_get_member(message)) }

    /// Reads the next argument as a string ("s") or an object path ("o").
    func readString(_ letter: Unicode.Scalar = "s") -> String? {
        var value: UnsafePointer<CChar>?
        guard sd_bus_message_read_basic(message, BusValue.typeCode(letter), &value) > 0 else { return nil }
        return value.map { String(cString: $0) }
    }

    func readInt32() -> Int32? {
        var value: Int32 = 0
        return sd_bus_message_read_basic(message, BusValue.typeCode("i"), &value) > 0 ? value : nil
    }

    func readUInt16() -> UInt16? {
        var value: UInt16 = 0
        return sd_bus_message_read_basic(message, BusValue.typeCode("q"), &value) > 0 ? value : nil
    }

    func readBytes() -> [UInt8]? {
        var start: UnsafeRawPointer?
        var count = 0
        guard sd_bus_message_read_array(message, BusValue.typeCode("y"), &start, &count) >= 0 else { return nil }
        return start.map { Array(UnsafeRawBufferPointer(start: $0, count: count)) } ?? []
    }

    private func string(_ pointer: UnsafePointer<CChar>?) -> String { pointer.map { String(cString: $0) } ?? "" }
}
