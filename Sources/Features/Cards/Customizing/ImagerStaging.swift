internal import Glibc
internal import Settings

/// Writes the folder from which `/usr/lib/bramble/take-imager` applies the settings of Raspberry Pi Imager.
///
/// | File | Contents |
/// |---|---|
/// | `boot/*` | files for the boot partition |
/// | `wpa_supplicant.conf` | the Wi-Fi network, if any |
/// | `card-password`, `card-report` | files for the daemon's data folder, if any |
/// | `remove` | the names of the files to remove from the boot partition |
/// | `notice` | the problems that need the owner, if any |
enum ImagerStaging {
    /// Reads the boot partition that is mounted at `boot`, and fills the empty `folder`. Returns the report's lines.
    ///
    /// A mistake in Imager's files is part of the report. This only throws if the folder can't be written.
    static func stage(boot: String, in folder: String, isInUse: Bool) throws(FileEditError) -> [String] {
        let result = ImagerImport(boot: boot, isInUse: isInUse)
        let report = result.report.map(TerminalText.escape)
        let texts: [String: String?] = [
            "wpa_supplicant.conf": result.wifi?.text,
            // `fill` never replaces a cluster's password; see `CardPassword`.
            "card-password": result.passwordHash.map { "fill \($0)\n" },
            "card-report": text(report), "boot/imager-report.txt": text(report), "notice": text(result.problems),
            "remove": text(result.consumedFiles) ?? "",
        ]
        var files = texts.compactMapValues { $0.map { Array($0.utf8) } }
        for (name, bytes) in result.bootFiles { files["boot/\(name)"] = bytes }
        guard mkdir("\(folder)/boot", 0o700) == 0 else { throw CardAccess.lastError("create", "\(folder)/boot") }
        for (name, bytes) in files { try AtomicFileReplacement(of: "\(folder)/\(name)", with: bytes).commit() }
        return report
    }

    private static func text(_ lines: [String]) -> String? { lines.isEmpty ? nil : lines.map { $0 + "\n" }.joined() }
}
