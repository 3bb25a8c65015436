internal import Settings

extension BackupSettings {
    /// The rows of the settings table.
    static let definitions: [SettingDefinition] = [
        SettingDefinition(
            "backup.to", \.backup.destination, .choice, [.reloadable],
            help: "where the [nightly backup](backup-nightly.md) goes: `\"stick\"`, `\"folder\"` or `\"bucket\"`",
            comment: "Where a backup goes every night: \"stick\" (a USB stick in any of the Pis), \"folder\" or "
                + "\"bucket\". When it starts, and for\nhow many days and weeks one is kept. `bramble backup key` shows "
                + "the key that opens them."
        ).whenRemoved("Nightly backups stop.").keptOnByRestore("Nightly backups are off in the backup, but stay on."),
        SettingDefinition(
            "backup.time", \.backup.minuteOfDay,
            .string(BackupSettings.parseTime) { QuietHoursFormat.formatTime($0) }, [.reloadable],
            help: "when it starts, in the Pi's time zone"),
        SettingDefinition(
            "backup.daily", \.backup.daily, .integer(1...100), [.reloadable],
            help: "for how many days [one is kept](backup-nightly.md#which-backups-are-kept)"),
        SettingDefinition(
            "backup.weekly", \.backup.weekly, .integer(0...260), [.reloadable], help: "for how many weeks one is kept"),
        SettingDefinition(
            "backup.folder", \.backup.folder, .string(BackupSettings.parseFolder), [.reloadable],
            help: "a folder in `/mnt`, `/media`, `/srv`, `/home` or `/var/backups` that at least one node has",
            comment: "The folder for backups, such as \"/mnt/nas/bramble\"."),
        SettingDefinition(
            "backup.bucket", \.backup.bucket.name, .string(Configuration.Bucket.parseName), [.reloadable],
            help: "the name of the bucket", comment: "The S3 bucket for backups, and its access key."
        ).convertingPasted(PastedSettings.convertBucket),
        SettingDefinition(
            "backup.prefix", \.backup.bucket.prefix, .string(Configuration.Bucket.parsePrefix), [.reloadable],
            defaultDescription: "the whole bucket", help: "a folder in the bucket, of at most 256 bytes"),
        SettingDefinition(
            "backup.endpoint", \.backup.bucket.endpoint, .string(Configuration.Bucket.parseEndpoint), [.reloadable],
            defaultDescription: "AWS", help: "the provider's URL for S3, without the bucket"),
        SettingDefinition(
            "backup.region", \.backup.bucket.region, .string(Configuration.Bucket.parseRegion), [.reloadable],
            defaultDescription: "what the provider says", help: "the region of the bucket"),
        SettingDefinition(
            "backup.key_id", \.backup.bucket.keyID, .string(SettingParser.credential), [.reloadable],
            help: "the ID of the access key"),
        SettingDefinition(
            "backup.secret", \.backup.bucket.secret,
            .string(SettingParser.credential) { $0.isEmpty ? "" : SecretMask.text },
            [.secret, .reloadable], help: "the secret of the access key, at most 1 KB"
        ).ofAccount(
            [
                "to", "time", "daily", "weekly", "folder", "bucket", "prefix", "endpoint", "region", "key_id",
                "addressing",
            ]
        ) { fields, _ in fields["key_id"]?.text?.isEmpty == false },
        SettingDefinition(
            "backup.addressing", \.backup.bucket.addressing, .choice, [.reloadable],
            validate: { $0.backup.validate(&$1) },
            help: "whether the bucket's name goes into the `\"host\"` or the `\"path\"` of a URL"),
    ].map {
        $0.onlyForRoot("Backups have all secrets, so only root may change [backup].").heldAfterRestore(
            as: "nightly backups")
    }
}
