internal import Glibc
package import Settings
internal import Wire

/// Reads a secret from the terminal without echoing it.
package enum PassphrasePrompt {
    /// Prompts for the passphrase of a Wi-Fi network.
    package static func readWiFiPassphrase(for network: String) throws(FileEditError) -> String {
        try readConfirmed(
            "Passphrase for \(network): ", minBytes: 8, mismatchMessage: "the two passphrases are different.",
            noTerminalMessage:
                "there is no terminal to ask for the Wi-Fi passphrase. Put it into a file and use --passphrase-file.")
    }

    /// Prompts twice and requires both entries to match. An entry of fewer than `minBytes` is returned at once, for the
    /// caller to reject.
    package static func readConfirmed(
        _ prompt: String, minBytes: Int = 1, mismatchMessage: String, noTerminalMessage: String
    ) throws(FileEditError) -> String {
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else { throw FileEditError(noTerminalMessage) }
        defer { close(terminal) }
        let first = readWithoutEcho(prompt, on: terminal)
        if first.utf8.count < minBytes { return first }
        guard first == readWithoutEcho("Again: ", on: terminal) else { throw FileEditError(mismatchMessage) }
        return first
    }

    /// Prompts once, for a secret that is pasted rather than typed. Standard input must be a terminal.
    package static func readPasted(_ prompt: String) throws(FileEditError) -> String {
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else { throw FileEditError("there is no terminal to ask on. Use a pipe instead.") }
        defer { close(terminal) }
        return readWithoutEcho(prompt, on: terminal)
    }

    /// Reads a secret from the terminal, or else from standard input. Throws exit code 1 if there is none.
    package static func readSecret(_ noun: String, prompt: String) throws -> String {
        do throws(FileEditError) {
            let secret = try (isatty(STDIN_FILENO) == 1 ? readPasted(prompt) : InputFile.readText("-")).trimmed
            guard !secret.isEmpty else { throw FileEditError("the \(noun) is empty, so nothing was changed.") }
            return secret
        } catch {
            throw Output.report(error)
        }
    }

    private static let signals = [SIGINT, SIGTERM, SIGHUP, SIGQUIT]

    /// Reads one line. Unlike getpass(3), this disables only the echo, so Ctrl-C still works, and it restores the
    /// terminal before a signal ends the command.
    private static func readWithoutEcho(_ prompt: String, on terminal: Int32) -> String {
        var original = termios()
        tcgetattr(terminal, &original)
        var withoutEcho = original
        withoutEcho.c_lflag &= ~tcflag_t(ECHO)
        SignalPipe.install(for: signals)
        tcsetattr(terminal, TCSAFLUSH, &withoutEcho)
        display(prompt, on: terminal)
        let signal = SignalPipe.waitForSignal(orInputOn: terminal)
        var line = [UInt8](repeating: 0, count: 4096)
        let count = signal == nil ? Glibc.read(terminal, &line, line.count) : 0
        tcsetattr(terminal, TCSADRAIN, &original)
        display("\n", on: terminal)
        SignalPipe.restoreDefaults(signals)
        if let signal { terminate(by: signal) }
        return String(decoding: line.prefix(max(count, 0)).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }

    /// Re-raises the signal for the whole process, because this thread may have it blocked.
    private static func terminate(by signal: Int32) -> Never {
        kill(getpid(), signal)
        while true { pause() }
    }

    private static func display(_ text: String, on terminal: Int32) {
        let bytes = Array(text.utf8)
        _ = write(terminal, bytes, bytes.count)
    }
}
