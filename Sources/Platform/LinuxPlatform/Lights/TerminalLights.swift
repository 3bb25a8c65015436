internal import Glibc

/// The lights as coloured dots on one line of a terminal.
public final class TerminalLights: LightOutput {
    private let descriptor: Int32
    private var shown: [Bool]?

    /// Draws on `descriptor`, which the caller still owns. The default is standard output.
    public init(descriptor: Int32 = 1) { self.descriptor = descriptor }

    /// Redraws the line if a light has changed. If the terminal is not writable, a later call redraws it.
    public func set(green: Bool, yellow: Bool, red: Bool, act: Bool) throws(SystemError) {
        let wanted = [green, yellow, red, act]
        guard wanted != shown, isWritable else { return }
        let bytes = Array(Self.line(green: green, yellow: yellow, red: red, act: act).utf8)
        let count = write(descriptor, bytes, bytes.count)
        guard count >= 0 else { throw .fromErrno("draw the lights") }
        // After a short write, the next call redraws the whole line.
        shown = count == bytes.count ? wanted : nil
    }

    /// Whether a short line can be written without blocking, so that a stopped terminal cannot stall the thread.
    private var isWritable: Bool {
        var pollDescriptor = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        return poll(&pollDescriptor, 1, 0) != 0
    }

    /// Renders the line: a carriage return, then a coloured dot (ECMA-48) for each lit light and a ring for each unlit
    /// one.
    public static func line(green: Bool, yellow: Bool, red: Bool, act: Bool) -> String {
        func dot(_ lit: Bool, _ colour: Int) -> String { lit ? "\u{1B}[\(colour)m●" : "\u{1B}[90m○" }
        let dots = [dot(green, 92), dot(yellow, 93), dot(red, 91), dot(act, 97)]
        return "\r" + dots.joined(separator: " ") + "\u{1B}[0m\u{1B}[K"
    }
}
