public import Archives
internal import LinuxPlatform
public import Releases
internal import Settings

/// User-facing messages that explain why a site can't be published and what to do.
public enum PublishErrorMessage {
    /// Returns the message for an import error.
    public static func text(_ error: ImportError) -> String { "\(reason(error)) \(nothingPublished)" }

    private static func reason(_ error: ImportError) -> String {
        let summary =
            switch error {
            case .missing(let site): "\(site) doesn't exist"
            case .empty(let site, 0): "there's no file in \(site)"
            case .empty(let site, let skipped):
                "there's no file to serve in \(site) (\(skipped) left out: hidden files, special files and links that "
                    + "lead out of the site are never served)"
            case .startPageMissing, .passwordLost: TerminalText.escape(error.summary)
            default: error.summary
            }
        return "\(summary). \(advice(error))"
    }

    /// Returns the message for an archive error.
    public static func text(_ error: ArchiveError) -> String {
        let reason =
            switch error {
            case .importFailed(let error): Self.reason(error)
            case .empty: "no data came. Check the command that packs the site."
            case .notAnArchive:
                "this isn't an archive that bramble can read. Pack the site with tar (also with gzip, bzip2, xz or "
                    + "zstd) or zip. Pack a single page too, as index.html."
            case .truncated:
                "the archive ends too early, so a part of the site is missing. Check that the command that packs or "
                    + "sends it has no error, then publish again."
            case .corrupt(let detail): "the archive is damaged (\(TerminalText.escape(detail))). Pack the site again."
            case .encrypted: "the archive has a password. Pack the site again without one."
            case .memoryLimitExceeded:
                "it takes more memory to unpack this archive than a Pi can spare. Pack the site again with `tar czf` or `zip`, "
                    + "or with xz or zstd at one of their usual levels."
            case .unreadable(let code):
                "\(SystemError(operation: "read the archive", code: code)). Check the disk or the connection that it's on."
            case .tooManyEntries:
                "the archive has too many entries: a tar can have a million, and a zip 250,000. Pack only the site's folder."
            }
        return "\(reason) \(nothingPublished)"
    }

    /// Returns the message for a failed safety check.
    public static func text(_ failedCheck: IncompleteSiteReason) -> String {
        let text = "\(failedCheck)"
        return text.prefix(1).uppercased() + text.dropFirst()
    }

    /// The closing sentence that tells the user that the live site is unchanged.
    public static let nothingPublished = "Nothing was published."

    private static func advice(_ error: ImportError) -> String {
        switch error {
        case .missing, .notADirectory: "Write the path of your site's folder."
        case .startPageMissing: "Write its path within the site, such as dist/index.html."
        case .passwordLost: "Change the rule in _headers or netlify.toml to the new address, then publish again."
        case .empty: "Put your site into it, with an index.html at the top level."
        case .unreadable:
            "Visitors can read it now, so the site isn't published without it. Make it readable (chmod a+rX), or use "
                + "--force to leave it out."
        case .fileKeptChanging:
            "Visitors can read it now, so the site isn't published without it. Try again when nothing writes to it, or "
                + "use --force to leave it out."
        case .pathOutsideSite: "Pack what is in your site's folder: tar czf site.tar.gz -C FOLDER ."
        case .pathTooLong: "Give it a shorter name or fewer folders."
        case .tooManyFiles: "Remove some files, or pack those that people only download into an archive."
        case .manifest: "Remove or rename files, then publish again."
        case .store(.noSpace): "Free some space or use a larger card, then publish again."
        case .store(.readOnly), .store(.diskFailing): "The card may be failing: check `dmesg`, and replace the card."
        case .store: "Check `dmesg` and the node's log, then publish again."
        case .brokenPasswordRule:
            "Pages that should have a password would be open to everybody. Correct that line, then publish again."
        case .cancelled: "Publish again."
        }
    }
}
