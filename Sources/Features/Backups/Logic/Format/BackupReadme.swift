/// The instructions inside each backup, for someone who has unpacked it without Bramble.
enum BackupReadme {
    static let text = """
        This is a backup of a Bramble cluster. It has passwords and private keys, so delete this folder when you're done.

        To restore it, give the encrypted file to Bramble, not this folder:

            sudo bramble restore FILE --key-file KEY

        site/             the files of the main site
        sites/HOST/       the files of each host's own site
        programs/APP/     each app's program
        state/APP/NODE/   each app's state folder on each node, as a tar in parts. To unpack one:
                              mkdir unpacked && cat state/APP/NODE/*.part | tar x -C unpacked
                          If end.json in that folder names a problem, the copy is incomplete.
        databases/APP/    each app's database, as a dump in parts. To read one with PostgreSQL's pg_restore:
                              cat databases/APP/*.part | pg_restore --no-owner --file=-
        folders/APP/      each folder that follows its app, as a tar in parts
        settings.toml     the settings, without secrets
        cluster.json      the settings with their secrets, and tokens, passwords and certificates
        index.json        what the backup has, and what is missing from it
        releases/ID       a list for each release: every file's SHA-256, size and path
        objects/SHA256    the other files of those lists: earlier versions, drafts, compressed copies
        end.json          the checksum of all of this

        """
}
