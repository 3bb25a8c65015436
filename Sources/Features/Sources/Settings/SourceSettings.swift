public import Wire

extension Configuration {
    /// A `[[source]]` section: a repository or a bucket that the cluster follows, and publishes as a site or an app.
    public struct Source: Hashable, Sendable, BucketSection {
        /// The max number of sources.
        public static let maxCount = 16
        /// The max length of a name, in bytes.
        public static let maxNameLength = 48
        /// The default name of the main site's source.
        public static let mainSiteName = "main-site"

        /// The name in commands and in the webhook's path.
        public var name = ""
        /// The repository's address, without credentials; empty for a bucket.
        public var repository = ""
        /// The branch to publish; empty for `main`, or `master` if there is no `main`.
        public var branch = ""
        /// The shell command that builds the site; empty for none.
        public var buildCommand = ""
        /// The folder to publish; empty for the whole repository.
        public var folder = ""
        /// The version of Hugo for the build; empty or `installed` for the node's own.
        public var hugoVersion = ""
        /// The host whose site is published; nil for the main site, and for an app.
        public var site: HostName?
        /// The app whose program is published; empty for a site.
        public var app = ""
        /// The patterns of the other branches that become drafts. `*` matches any text.
        public var previews: [String] = []
        /// How often the source is polled.
        public var interval = Duration.seconds(60)
        /// How long the build command may run.
        public var buildTimeout = Duration.seconds(600)
        /// The credential for HTTP, as `TOKEN` or `USER:TOKEN`; empty for none. Secret.
        public var token = ""
        /// The key of the webhook's signatures; empty for no webhook. Secret.
        public var webhookSecret = ""
        /// The bucket; its name is empty for a repository.
        public var bucket = Bucket()
        /// The object below the bucket's prefix that changes when the site is complete; empty for none.
        public var marker = ""

        /// Creates a source with default settings.
        public init() {}

        /// Whether it is a bucket and not a repository.
        public var isBucket: Bool { !bucket.name.isEmpty }

        /// The repository or the bucket, for messages. It has no secret.
        public var address: String { isBucket ? bucket.displayName : repository }

        /// What it publishes, for messages: "the main site", "blog.example.org" or "the app guestbook".
        public var targetDescription: String { app.isEmpty ? site?.description ?? "the main site" : "the app \(app)" }

        /// Whether `name` can be a source's name.
        public static func isValidName(_ name: String) -> Bool {
            (1...maxNameLength).contains(name.utf8.count) && !name.hasPrefix("-")
                && name.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) || $0 == 0x2D }
        }

        /// Returns the name of a source whose section has none. Two sources never publish the same site or app.
        public static func defaultName(site: HostName?, app: String) -> String {
            guard app.isEmpty else { return app }
            let words = site?.description.split { !$0.isLetter && !$0.isNumber } ?? []
            return words.isEmpty ? mainSiteName : String(words.joined(separator: "-").prefix(maxNameLength))
        }
    }

    /// Reads each `[[source]]`.
    mutating func readSources(_ reader: inout SettingReader) {
        var sources: [Source] = []
        reader.forEachArrayTable("source", keys: SectionField.source.map(\.field.key)) { reader, section in
            var source = reader.read(SectionField.source, in: section, defaults: Source())
            if source.name.isEmpty { source.name = Source.defaultName(site: source.site, app: source.app) }
            if !reader.hasErrors(in: section + ".") {
                for (key, problem) in SourceRules.problems(of: source, among: sources) {
                    reader.report("\(section).\(key)", nil, problem)
                }
            }
            if let split = SourceRules.splitCredential(source.repository) { (source.repository, source.token) = split }
            sources.append(source)
        }
        if sources.count > Source.maxCount {
            let problem = SettingProblem("there are \(sources.count) sources, but the limit is \(Source.maxCount)")
            reader.report("source[\(Source.maxCount)]", nil, problem)
        }
        self.sources = sources
    }
}
