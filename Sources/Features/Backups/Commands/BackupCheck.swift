internal import ControlAPI
internal import LinuxPlatform

/// Checks that this node can make the nightly backups. Any node can become the one that does.
enum BackupCheck {
    /// A finding if `age` is missing and the settings need it.
    static func findings(_ backup: BackupSettings, hasAge: Bool = AgeProcess.isInstalled) -> [Finding] {
        guard backup.destination != .off, !hasAge else { return [] }
        return [
            .problem(
                "backups", "age isn't installed, so this node can neither make nor restore a backup",
                unaffected: "it serves the site", advice: "Run `sudo apt install age`.")
        ]
    }
}
