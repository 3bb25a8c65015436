internal import Glibc
internal import LinuxPlatform

/// Turns termination and window-size signals into events that can be polled (the self-pipe trick).
///
/// The handler only writes the signal's number to a pipe, which is async-signal-safe on whichever thread it runs.
package enum SignalPipe {
    private static let pipeEnds: (reading: Int32, writing: Int32) = {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { return (-1, -1) }
        // The handler must not block if the pipe is full.
        for end in ends { _ = fcntl(end, F_SETFL, O_NONBLOCK) }
        return (ends[0], ends[1])
    }()

    /// Installs the handler that forwards these signals to the pipe.
    package static func install(for signals: [Int32] = [SIGINT, SIGTERM, SIGHUP, SIGWINCH]) {
        // This also creates the pipe before the first signal can arrive.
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

    /// Waits for a signal and returns its number; nil on timeout.
    package static func wait(milliseconds: Int32) -> Int32? {
        var watched = pollfd(fd: pipeEnds.reading, events: Int16(POLLIN), revents: 0)
        guard poll(&watched, 1, milliseconds) > 0 else { return nil }
        var byte: UInt8 = 0
        return read(pipeEnds.reading, &byte, 1) == 1 ? Int32(byte) : nil
    }

    /// Waits until a signal arrives or `descriptor` is readable. Returns the signal, or nil for input.
    package static func waitForSignal(orInputOn descriptor: Int32) -> Int32? {
        let events = Int16(POLLIN)
        var watched = [pollfd(fd: pipeEnds.reading, events: events, revents: 0)]
        watched.append(pollfd(fd: descriptor, events: events, revents: 0))
        while poll(&watched, 2, -1) < 0, errno == EINTR {}
        return watched[0].revents & events != 0 ? wait(milliseconds: 0) : nil
    }

    /// Makes SIGINT, SIGTERM and SIGHUP run `cleanup` on a dedicated thread and then exit the process.
    package static func onTermination(_ cleanup: @escaping @Sendable () -> Void) {
        // Leave ignored signals ignored: under nohup, a hangup must not end the command.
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

    /// Restores the default action of these signals.
    package static func restoreDefaults(_ signals: [Int32]) {
        for number in signals {
            var action = sigaction()
            action.__sigaction_handler.sa_handler = SIG_DFL
            sigaction(number, &action, nil)
        }
    }
}
