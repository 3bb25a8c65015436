public import Wire

extension Configuration {
    /// A `[[mirror]]` section: a bucket that is kept equal to the current release of a site.
    public struct Mirror: Hashable, Sendable, CustomStringConvertible {
        /// The max number of mirrors.
        public static let maxCount = 8

        /// What the owner calls it.
        public var name = ""
        /// The site; nil for the main site.
        public var site: HostName?
        /// Where the copy is.
        public var bucket = Bucket()
        /// How often the bucket is compared with the release while nothing is published.
        public var interval = Duration.seconds(900)

        /// Creates a mirror without a name or a bucket.
        public init() {}

        /// Whether `name` can be a mirror's name.
        public static func isValidName(_ name: String) -> Bool { (try? App.parseName(.string(name))) != nil }

        /// The name and the bucket, for listings.
        public var description: String { "\(name) (\(bucket.displayName))" }
    }

    /// Reads each `[[mirror]]`. The sources must have been read.
    mutating func readMirrors(_ reader: inout SettingReader) {
        var mirrors: [Mirror] = []
        let sources = sources
        reader.forEachArrayTable("mirror", keys: SectionField.mirror.map(\.field.key)) { reader, section in
            let mirror = reader.read(SectionField.mirror, in: section, defaults: Mirror())
            if !reader.hasErrors(in: section + ".") {
                for (key, problem) in mirror.problems(among: mirrors, sources: sources) {
                    reader.report("\(section).\(key)", nil, problem)
                }
            }
            mirrors.append(mirror)
        }
        if mirrors.count > Mirror.maxCount {
            let problem = SettingProblem("there are \(mirrors.count) mirrors, but the limit is \(Mirror.maxCount)")
            reader.report("mirror[\(Mirror.maxCount)]", nil, problem)
        }
        self.mirrors = mirrors
    }
}

extension Configuration.Mirror: BucketSection {
    /// The problems with combinations of valid fields, each with its key.
    fileprivate func problems(among others: [Self], sources: [Configuration.Source]) -> [(String, SettingProblem)] {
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
