import ArgumentParser
import Settings

/// A hidden command for the hook of the git repository that users push to (`/usr/lib/bramble/publish-push`).
struct GitSettings: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "git-settings", abstract: "Print the settings for sites that are pushed with git.",
        discussion: "For a shell: the branch, the folder, and `build` if there's a command for it, each on a line.",
        shouldDisplay: false)

    @OptionGroup var options: DaemonOptions

    func run() throws {
        let settings = try options.loadConfiguration().git
        Output.writeLine("\(settings.branch)\n\(settings.folder)\n\(settings.buildCommand.isEmpty ? "" : "build")")
    }
}
