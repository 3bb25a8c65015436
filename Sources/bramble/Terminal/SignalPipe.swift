import Glibc
import LinuxPlatform

/// Signals that end the command, or tell that the window has changed, as something to wait for.
///
/// A handler writes the signal's number into a pipe, which is all that a handler may safely do: the signal may reach any
/// thread of the process.
enum SignalPipe {
    private static let pipeEnds: (reading: Int32, writing: Int32) = {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { return (-1, -1) }
        // A handler must not block, should nobody read.
        for end in ends { _ = fcntl(end, F_SETFL, O_NONBLOCK) }
        return (ends[0], ends[1])
    }()

    /// From now on these signals are waited for.
    static func install(for signals: [Int32] = [SIGINT, SIGTERM, SIGHUP, SIGWINCH]) {
        // The pipe is made before the first signal can come.
        guard pipeEnds.writing >= 0 else { return }
        for number in signals {
            var action = sigaction()
            action.__sigaction_handler.sa_handler = { number in
                let code = errno
                var byte = UInt8(truncatingIfNeeded: number)
                _ = write(SignalPipe.pipeEnds.writing, &byte, 1)
                errno = code
            }
            action.sa_flags = SA_RESTART
            sigaction(number, &action, nil)
        }
    }

    /// The signal that comes within this time; nil if none does.
    static func wait(milliseconds: Int32) -> Int32? {
        var watched = pollfd(fd: pipeEnds.reading, events: Int16(POLLIN), revents: 0)
        guard poll(&watched, 1, milliseconds) > 0 else { return nil }
        var byte: UInt8 = 0
        return read(pipeEnds.reading, &byte, 1) == 1 ? Int32(byte) : nil
    }

    /// Waits until this descriptor can be read; the signal that comes before, if one does.
    static func waitForSignal(orInputOn descriptor: Int32) -> Int32? {
        let events = Int16(POLLIN)
        var watched = [pollfd(fd: pipeEnds.reading, events: events, revents: 0)]
        watched.append(pollfd(fd: descriptor, events: events, revents: 0))
        while poll(&watched, 2, -1) < 0, errno == EINTR {}
        return watched[0].revents & events != 0 ? wait(milliseconds: 0) : nil
    }

    /// From now on, a signal that ends the command runs `cleanup` first, on a thread of its own.
    static func onTermination(_ cleanup: @escaping @Sendable () -> Void) {
        // Under nohup, a hangup must not end the command.
        let signals = [SIGINT, SIGTERM, SIGHUP].filter { number in
            var action = sigaction()
            sigaction(number, nil, &action)
            return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
                != unsafeBitCast(SIG_IGN, to: Int.self)
        }
        install(for: signals)
        _ = try? NamedThread<Void>(name: "bramble-signal") {
            while true {
                guard let number = wait(milliseconds: -1) else { continue }
                cleanup()
                _exit(128 + number)
            }
        }
    }

    /// From now on these signals do what they do by themselves.
    static func restoreDefaults(_ signals: [Int32]) {
        for number in signals {
            var action = sigaction()
            action.__sigaction_handler.sa_handler = SIG_DFL
            sigaction(number, &action, nil)
        }
    }
}
