internal import DeploySources
internal import Settings
internal import Wire

/// A `[[mirror]]` section: a bucket that is kept equal to the current release of a site.
struct MirrorSettings: NamedEntry, BucketSection {
    /// The max number of mirrors.
    static let maxCount = 8

    /// What the owner calls it.
    var name = ""
    /// The site; nil for the main site.
    var site: HostName?
    /// Where the copy is.
    var bucket = Configuration.Bucket()
    /// How often the bucket is compared with the release while nothing is published.
    var interval = Duration.seconds(900)

    /// Whether `name` can be a mirror's name.
    static func isValidName(_ name: String) -> Bool { (try? Configuration.App.parseName(.string(name))) != nil }

    /// The name and the bucket, for listings.
    var description: String { "\(name) (\(bucket.displayName))" }
}

extension Configuration {
    /// Each `[[mirror]]`.
    var mirrors: [MirrorSettings] {
        get { self[feature: "mirror", default: []] }
        set { self[feature: "mirror", default: []] = newValue }
    }
}

extension MirrorSettings {
    /// The row of the settings table.
    static let definition = SettingDefinition.entries(
        "mirror", \.mirrors, fields: fields, [.secret, .reloadable, .credential], read: { read($0, &$1) },
        removal: { "The mirror \($0) no longer gets new releases." },
        help: "an S3 bucket that has [a copy of a site](mirror.md)",
        comment: "An S3 bucket that is kept equal to your site, without its private pages. If it isn't at AWS, add "
            + "the provider's URL as endpoint.\n"
    )
    .onlyForRoot("A mirror's settings decide what its key overwrites, so only root may change them.")
    .heldAfterRestore(as: heldName)
    .convertingPasted { table in
        PastedSettings.convert("name", in: &table, with: Pasted.name)
        PastedSettings.convert("site", in: &table, with: Pasted.host)
        PastedSettings.convertBucket(&table)
    }

    /// What the status calls the mirrors while they wait after a restore.
    static let heldName = "mirrors"

    private static let fields = identity + SectionField<Self>.bucketFields(isRequired: true) + schedule

    private static let identity: [SectionField<Self>] = [
        .init(
            "name", \.name, .string(Configuration.App.parseName), isRequired: true, example: "\"spare\"",
            help: "what you call it: lowercase letters, digits and hyphens"),
        .init(
            "site", \.site, .optional(.string(SettingParser.hostName) { $0.description }),
            defaultDescription: "the main site", help: "the site that is copied: `\"blog.example.org\"`"),
    ]

    private static let schedule: [SectionField<Self>] = [
        .init(
            "interval", \.interval, .duration(from: .seconds(1), to: .seconds(86400)),
            help: "how often the bucket is checked for changes that others made")
    ]

    /// Reads each `[[mirror]]`. The sources must have been read.
    private static func read(_ configuration: Configuration, _ reader: inout SettingReader) -> [Self] {
        var mirrors: [Self] = []
        reader.forEachArrayTable("mirror", keys: fields.map(\.field.key)) { reader, section in
            let mirror = reader.read(fields, in: section, defaults: Self())
            if !reader.hasErrors(in: section + ".") {
                for (key, problem) in mirror.problems(among: mirrors, sources: configuration.sources) {
                    reader.report("\(section).\(key)", nil, problem)
                }
            }
            mirrors.append(mirror)
        }
        if mirrors.count > maxCount {
            let problem = SettingProblem("there are \(mirrors.count) mirrors, but the limit is \(maxCount)")
            reader.report("mirror[\(maxCount)]", nil, problem)
        }
        return mirrors
    }

    /// The problems with combinations of valid fields, each with its key.
    private func problems(among others: [Self], sources: [SourceSettings]) -> [(String, SettingProblem)] {
        var problems = bucket.problems(needsKey: true)
        if others.contains(where: { $0.name == name }) {
            problems.append(("name", SettingProblem("is the name of another mirror, too", advice: "Rename one.")))
        }
        if let other = others.first(where: { $0.bucket.isSameLocation(as: bucket) }) {
            let problem = SettingProblem(
                "is the bucket of the mirror \(other.name), too", advice: "Give each a prefix of its own.")
            problems.append(("bucket", problem))
        }
        // It would overwrite the source's uploads, or be published and copied again without end.
        if let source = sources.first(where: { $0.app.isEmpty && $0.site == site && $0.bucket.contains(bucket) }) {
            let problem = SettingProblem(
                "is where the source \(source.name) gets this site",
                advice: "Give each a prefix of its own, such as \"upload\" and \"copy\".")
            problems.append(("bucket", problem))
        }
        return problems
    }
}
