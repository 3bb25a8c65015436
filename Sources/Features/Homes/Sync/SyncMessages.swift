internal import HomeRecords
internal import Homes
internal import Publishing
internal import Releases
internal import Settings

/// What `status` and the log say about the state that the homes share. Text from other homes is escaped.
enum SyncMessages {
    /// The maximum length of another home's name for its release.
    static let maxLabelLength = 32

    static let unsharedTunnel =
        "The tunnel this-home came from another home. It still runs, but homes no longer share changes to a tunnel with "
        + "that name. Remove it here. If all homes need it, remove it in each, and add it under another name."

    /// Returns this home's problems, those that the other homes should know of first.
    static func problems(failures: [String], plans: [(Home, SyncPlan)], local: SyncStores.Snapshot) -> [String] {
        var problems = failures
        problems += local.rejectedPrograms.map {
            "The new program of \(AppSite.displayName($0)) doesn't start in this home, so it was taken back here. The "
                + "other homes aren't affected. Look at the app's log, and publish a program that runs in all homes."
        }
        for (home, plan) in plans {
            if plan.isReleaseHeld, !failures.isEmpty {
                problems.append(
                    "A new release from \"\(home.name)\" waits until this home has its private pages.")
            }
            guard !plan.heldPaths.isEmpty else { continue }
            problems.append(
                "\"\(home.name)\" has opened \(list(plan.heldPaths)). Those pages stay private here until "
                    + "both homes serve the same releases.")
        }
        let unshared = local.replica.isJoining ? [] : local.replica.unsharedPrivatePaths
        guard !unshared.isEmpty else { return problems }
        return problems + [
            "The pages at \(list(unshared)) are private only in this home. Publishing here makes them private in all "
                + "homes. To open them here, remove their [[protect]] section with `bramble config edit`."
        ]
    }

    /// Returns the warning for a problem that another home reports.
    static func problem(_ text: String, of home: Home) -> String {
        "\"\(home.name)\" reports: \"\(TerminalText.escape(text))\" `bramble status` there says more."
    }

    static func unreadableState(of home: Home) -> String {
        "\"\(home.name)\" has sent settings or releases that can't be read. This home keeps what it has. "
            + "Update both homes."
    }

    /// Returns the log message for a path that is private again.
    static func restored(_ path: String, by home: Home) -> String {
        "\(list([path])) is private again, because \"\(home.name)\" has published while it was private there"
    }

    /// Returns the log message for a stored token or release; nil if nothing has changed.
    static func stored(_ update: SyncUpdate, from home: Home) -> String? {
        guard update.changesValue else { return nil }
        let site = update.key.host.map(AppSite.displayName) ?? "the site"
        guard let release = update.entry.value?.release?.edition.release else {
            return "\"\(home.name)\" has \(update.key.isSite ? "removed \(site)" : "changed a token")"
        }
        return update.key.isSite
            ? "release \(release.short) of \(site) has come from \"\(home.name)\""
            : "release \(release.short) of \(site) lost against one that was published meanwhile. It's in the list"
    }

    /// Returns the log message for a release of this home that has lost against `update`; nil if none has.
    static func superseded(by update: SyncUpdate, from home: Home) -> String? {
        guard let release = update.supersededRelease else { return nil }
        let site = update.key.host.map(AppSite.displayName) ?? "the site"
        return "release \(release.short) of \(site) lost against a change that \"\(home.name)\" made "
            + "meanwhile. It stays in the list of releases, so you can roll back to it"
    }

    private static func list(_ paths: [String]) -> String {
        let shown = paths.prefix(3).map { TOMLNode.quoted($0) }
        return HumanFormat.list(shown + (paths.count > 3 ? ["\(paths.count - 3) more"] : []))
    }
}
