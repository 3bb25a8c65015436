import Glibc

/// SIGINT handlers for `bramble publish` that say what happens to the site after Ctrl-C.
enum PublishInterruptHandler {
    /// Installs the handler for while the files are being read, when an interrupt cancels publishing.
    static func installForReading() {
        signal(SIGINT) { _ in PublishInterruptHandler.exitWithMessage("\nbramble: stopped. Nothing was published.\n") }
    }

    /// Installs the handler for after the files are read, when the nodes continue without the command.
    static func installForReplication() {
        signal(SIGINT) { _ in
            PublishInterruptHandler.exitWithMessage(
                "\nbramble: stopped waiting. The nodes go on, and the site is live when they have it. To stop that, run `bramble rollback`.\n"
            )
        }
    }

    /// Installs the handler for after a draft's files are read.
    static func installForDraftReplication() {
        signal(SIGINT) { _ in
            PublishInterruptHandler.exitWithMessage(
                "\nbramble: stopped waiting. The nodes go on getting the draft: see `bramble releases`.\n")
        }
    }

    /// Prints `text` and exits with 130, using only async-signal-safe calls.
    private static func exitWithMessage(_ text: StaticString) -> Never {
        _ = write(STDERR_FILENO, text.utf8Start, text.utf8CodeUnitCount)
        _exit(130)
    }
}
