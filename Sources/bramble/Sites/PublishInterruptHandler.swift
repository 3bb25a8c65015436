import Glibc

/// Says what becomes of a site when somebody stops the command that publishes it.
enum PublishInterruptHandler {
    /// As long as its files are read, the site is not published without the command.
    static func installForReading() {
        signal(SIGINT) { _ in PublishInterruptHandler.exitWithMessage("\nbramble: stopped. Nothing was published.\n") }
    }

    /// From then on, the nodes see to it.
    static func installForReplication() {
        signal(SIGINT) { _ in
            PublishInterruptHandler.exitWithMessage(
                "\nbramble: stopped waiting. The nodes go on, and the site is live when they have it. To stop that, run `bramble rollback`.\n"
            )
        }
    }

    /// The same for a draft.
    static func installForDraftReplication() {
        signal(SIGINT) { _ in
            PublishInterruptHandler.exitWithMessage(
                "\nbramble: stopped waiting. The nodes go on getting the draft: see `bramble releases`.\n")
        }
    }

    /// In a signal handler, little else is allowed.
    private static func exitWithMessage(_ text: StaticString) -> Never {
        _ = write(STDERR_FILENO, text.utf8Start, text.utf8CodeUnitCount)
        _exit(130)
    }
}
