import ArgumentParser
import ControlAPI
import OperatorTools
import Settings

extension Config {
    struct Edit: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "edit",
            abstract: "Change the settings of all nodes in your editor.",
            discussion: """
                It opens $VISUAL or $EDITOR, or else editor, nano or vi. Your text is checked before anything changes. \
                Only what you have changed is written, so what somebody else changes meanwhile stays.

                EXAMPLES
                  bramble config edit
                  sudo EDITOR=vim bramble config edit
                """)

        @OptionGroup var options: SettingsOptions

        func run() async throws {
            let listing = try options.fetch(\.settings, .show(includingDefaults: false, includingNodeSettings: false))
            let original = SettingsText.editable(listing)
            let draft = try Output.reportingErrors { try SettingsDraft(original) }
            while true {
                do {
                    return try await edit(draft, from: original)
                } catch {
                    guard (try? draft.read()) != original else { throw error }
                    // Said before the prompt, because Ctrl-C there leaves the file behind, too.
                    let location = "Your text is in \(draft.path)."
                    var advice = "To use it, run:"
                    if error as? ExitCode == .failure, ConfirmationPrompt.isInteractive {
                        if ConfirmationPrompt.confirm(location, "Edit it again?") { continue }
                        advice = "Nothing was changed. To use your text, fix that file first, and then run:"
                    } else {
                        Output.writeDiagnostic(location)
                    }
                    draft.keep()
                    Output.writeDiagnostic(advice)
                    Output.writeDiagnostic("  bramble config apply \(ShellWord.quoted(draft.path))")
                    throw error
                }
            }
        }

        private func edit(_ draft: SettingsDraft, from original: String) async throws {
            let text: String
            do throws(FileEditError) {
                try await draft.edit()
                text = try draft.read()
            } catch {
                throw Output.report(error)
            }
            guard text != original else {
                return try options.print(SettingsChangeReport(differences: []), as: SettingsText.change)
            }
            try options.change(.apply(.init(text, name: draft.path), original: original))
        }
    }
}
