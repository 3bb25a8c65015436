internal import Settings
internal import Wire

extension SourceSettings {
    /// The row of the settings table.
    static let definition = SettingDefinition.entries(
        "source", \.sources, fields: SectionField.source, [.secret, .reloadable, .credential], read: { read(&$1) },
        completing: SourceRules.completing,
        storing: { SourceRules.movingCredential(in: StrayBlanks.removing(from: $0)) },
        removal: { "The source \($0) is removed, so changes there are no longer published." },
        help: "a repository or a bucket that the cluster [follows and publishes](sources.md)",
        comment: "A git repository that the cluster follows. It builds and publishes each new commit. Easier than "
            + "these lines:\n`sudo bramble source add https://github.com/you/blog`.\n"
    )
    .onlyForRoot("A source's address decides who gets its token, so only root may change it.")
    .publishingSites(as: "sources")
    .convertingPasted(convertPasted)

    /// Reads each `[[source]]`.
    private static func read(_ reader: inout SettingReader) -> [Self] {
        var sources: [Self] = []
        reader.forEachArrayTable("source", keys: SectionField.source.map(\.field.key)) { reader, section in
            var source = reader.read(SectionField.source, in: section, defaults: Self())
            if source.name.isEmpty { source.name = defaultName(site: source.site, app: source.app) }
            if !reader.hasErrors(in: section + ".") {
                for (key, problem) in SourceRules.problems(of: source, among: sources) {
                    reader.report("\(section).\(key)", nil, problem)
                }
            }
            if let split = SourceRules.splitCredential(source.repository) { (source.repository, source.token) = split }
            sources.append(source)
        }
        if sources.count > maxCount {
            let problem = SettingProblem("there are \(sources.count) sources, but the limit is \(maxCount)")
            reader.report("source[\(maxCount)]", nil, problem)
        }
        return sources
    }

    private static func convertPasted(_ table: inout PastedSettings.Table) {
        PastedSettings.convert("name", in: &table, with: Pasted.name)
        PastedSettings.convert("app", in: &table, with: Pasted.name)
        PastedSettings.convert("site", in: &table, with: Pasted.host)
        if let text = table["repository"]?.text {
            let pasted = PastedRepository(text.trimmed, knownBranch: table["branch"]?.text ?? "")
            table["repository"] = .string(pasted.address)
            if !pasted.branch.isEmpty { PastedSettings.fill("branch", pasted.branch, &table) }
            // With a build, `folder` is its output.
            if !pasted.folder.isEmpty, PastedSettings.isEmpty(table["build"]) {
                PastedSettings.fill("folder", pasted.folder, &table)
            }
        }
        PastedSettings.convertBucket(&table)
    }
}

extension SectionField<SourceSettings> {
    /// `[[source]]`
    static let source: [Self] = repository + target + bucketFields(isRequired: false) + [marker]

    private static let repository: [Self] = [
        Self(
            "name", \.name, .string(SourceRules.parseName), defaultDescription: "from its site or app",
            help: "what you call it: at most 48 lowercase letters, digits and hyphens"),
        // An invalid address may have a password, so problems don't repeat it.
        Self(
            "repository", \.repository,
            SettingCodec(
                type: .string,
                read: { reader, section, key, _ in
                    reader.read(section, key, isSecret: true, SourceRules.parseRepository)
                }, format: { TOMLNode.string($0).line }),
            example: "\"https://github.com/you/blog\"",
            help: "the address for `git clone`, with HTTPS or SSH. A user and a password in it become the `token`"),
        Self(
            "branch", \.branch, .string(Configuration.Git.parseBranch),
            defaultDescription: "the repository's default branch", example: "\"main\"",
            help: "the branch to publish"),
        Self(
            "build", \.buildCommand, .string(SourceRules.parseCommand), example: "\"hugo\"",
            help: "the command that builds the site or the program, at most 4 KB"),
        Self(
            "image", \.image, .string(Configuration.Container.parseImage), defaultDescription: "the Pi's own programs",
            help: "the [container image](images.md#builds) in which `build` runs: `\"node:22\"`"),
        Self(
            "folder", \.folder, .string(Configuration.Git.parseFolder), defaultDescription: "the whole repository",
            example: "\"public\"", help: "the folder to publish, or the one that `build` makes"),
        Self(
            "hugo_version", \.hugoVersion, .string(Configuration.Git.parseHugoVersion),
            defaultDescription: "chosen for a new source",
            help: "the [version of Hugo](sources-git.md#hugo) for `build`: `\"0.150.0\"`, or `\"installed\"`"),
        Self(
            "time_limit", \.buildTimeout, .duration(from: .seconds(1), to: .seconds(3600)),
            help: "how long `build` may take, up to an hour"),
        Self(
            "token", \.token, .string(SettingParser.token), isSecret: true,
            help: "for a private repository over HTTPS: `\"TOKEN\"` or `\"USER:TOKEN\"`. It is secret, and at most 2 KB"
        ),
    ]

    private static let target: [Self] = [
        Self(
            "site", \.site, .optional(.string(SourceRules.parseSite) { $0.description }),
            defaultDescription: "the main site", help: "the host whose site it is: `\"blog.example.org\"`"),
        Self(
            "app", \.app, .string(Configuration.App.parseName),
            help: "the [app](#apps) whose program it is, instead of a site"),
        Self(
            "previews", \.previews, .list(SourceRules.parsePattern),
            help: "the other branches that [become drafts](#previews): `[\"*\"]` or `[\"preview/*\"]`"),
        Self(
            "interval", \.interval, .duration(from: .seconds(1), to: .seconds(86400)),
            help: "how often the cluster looks for news, up to a day"),
        Self(
            "webhook_secret", \.webhookSecret, .string(SourceRules.parseWebhookSecret), isSecret: true,
            help: "the secret of its webhook: 16 characters to 2 KB. Without it, there is no webhook"),
    ]

    private static let marker = Self(
        "marker", \.marker, .string(SourceRules.parseMarker),
        help: "the object in the bucket that changes when the site is complete: `\"done.txt\"`")
}
