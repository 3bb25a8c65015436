import ArgumentParser
import OperatorTools
import Settings

/// The hidden `git-settings` command, which prints the git settings for the hook `/usr/lib/bramble/publish-push`.
///
/// The output is three lines: the branch, the folder, and the word `build` (empty if no build command is set).
struct PrintGitSettings: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "git-settings", abstract: "Print the settings for sites that are pushed with git.",
        discussion: "For a shell: the branch, the folder, and `build` if there's a command for it, each on a line.",
        shouldDisplay: false)

    @OptionGroup var options: DaemonOptions

    func run() throws {
        let settings = try options.gitSettings()
        Output.writeLine("\(settings.branch)\n\(settings.folder)\n\(settings.buildCommand.isEmpty ? "" : "build")")
    }
}
