import Glibc
import Settings

/// A secret that a person types.
enum Passphrase {
    /// Asks for that of a Wi-Fi network.
    static func ask(for network: String) throws(FileRefusal) -> String {
        try ask(
            "Passphrase for \(network): ", shortest: 8, different: "the two passphrases are different.",
            noTerminal:
                "there is no terminal to ask for the Wi-Fi passphrase. Put it into a file and use --passphrase-file.")
    }

    /// Asks twice on the terminal, and shows nothing of it. What has fewer bytes than `shortest` is given back at once, for
    /// whoever gets it to refuse.
    static func ask(
        _ prompt: String, shortest: Int = 1, different: String, noTerminal: String
    ) throws(FileRefusal) -> String {
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else { throw FileRefusal(noTerminal) }
        defer { close(terminal) }
        let first = read(prompt, on: terminal)
        if first.utf8.count < shortest { return first }
        guard first == read("Again: ", on: terminal) else { throw FileRefusal(different) }
        return first
    }

    private static let signals = [SIGINT, SIGTERM, SIGHUP, SIGQUIT]

    /// One line. Unlike getpass(3) it turns off nothing but the echo, so that Ctrl-C is heard, and whatever ends the command
    /// leaves the terminal as it was.
    private static func read(_ prompt: String, on terminal: Int32) -> String {
        var former = termios()
        tcgetattr(terminal, &former)
        var silent = former
        silent.c_lflag &= ~tcflag_t(ECHO)
        Interruption.listen(to: signals)
        tcsetattr(terminal, TCSAFLUSH, &silent)
        say(prompt, on: terminal)
        let signal = Interruption.signal(before: terminal)
        var line = [UInt8](repeating: 0, count: 4096)
        let count = signal == nil ? Glibc.read(terminal, &line, line.count) : 0
        tcsetattr(terminal, TCSADRAIN, &former)
        say("\n", on: terminal)
        Interruption.leave(signals)
        if let signal { end(by: signal) }
        return String(decoding: line.prefix(max(count, 0)).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }

    /// The process, for this thread may be one that signals do not reach.
    private static func end(by signal: Int32) -> Never {
        kill(getpid(), signal)
        while true { pause() }
    }

    private static func say(_ text: String, on terminal: Int32) {
        let bytes = Array(text.utf8)
        _ = write(terminal, bytes, bytes.count)
    }
}
