internal import Dashboard
internal import Logging
internal import Settings

/// The dashboard's passwords, sessions and tokens, with their background work.
struct AccessService: Sendable {
    /// Checks bearer tokens.
    let authenticator: AccessControl
    /// Signs in and out.
    let passwords: PasswordService
    private let clock: SessionClock
    private let importer: CardPasswordImporter

    init(files: NodeFiles, daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        let writer = RecordWriter(daemonState: daemonState, mailbox: mailbox)
        authenticator = AccessControl(backend: DaemonAccessBackend(daemonState: daemonState, mailbox: mailbox))
        passwords = PasswordService(authenticator)
        clock = SessionClock(writer: writer)
        importer = CardPasswordImporter(files: files, writer: writer, logger: logger)
    }

    /// Runs until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await importer.run() }
            await clock.run()
        }
    }
}
