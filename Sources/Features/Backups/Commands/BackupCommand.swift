internal import ArgumentParser
internal import OperatorTools

struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Save everything that makes the cluster in one encrypted file.",
        discussion: """
            A backup has the sites with their releases, the apps with their state, the settings, secrets, tokens, \
            certificates and links to other homes. Only the recovery key opens it, so keep that key somewhere else. \
            `bramble restore` brings it all back.

            EXAMPLES
              sudo bramble backup key
              sudo bramble backup key --saved
              sudo bramble backup create bramble-backup.tar.age
              sudo bramble backup now
              sudo bramble backup list
            """,
        subcommands: [BackupKey.self, BackupCreate.self, BackupNow.self, BackupList.self])
}

extension BackupCommand: SecretPromptingCommand {
    static func secretProblem(in arguments: [String]) -> String? { RestoreCommand.secretProblem(in: arguments) }
}
