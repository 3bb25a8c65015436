package import Settings
package import Wire

/// A `[[source]]` section: a repository or a bucket that the cluster follows, and publishes as a site or an app.
package struct SourceSettings: NamedEntry, BucketSection {
    /// The max number of sources.
    static let maxCount = 16
    /// The max length of a name, in bytes.
    static let maxNameLength = 48
    /// The default name of the main site's source.
    static let mainSiteName = "main-site"

    /// The name in commands and in the webhook's path.
    package var name = ""
    /// The repository's address, without credentials; empty for a bucket.
    var repository = ""
    /// The branch to publish; empty for `main`, or `master` if there is no `main`.
    var branch = ""
    /// The shell command that builds the site; empty for none.
    var buildCommand = ""
    /// The container image that the build runs in; empty for none.
    var image = ""
    /// The folder to publish; empty for the whole repository.
    var folder = ""
    /// The version of Hugo for the build; empty or `installed` for the node's own.
    var hugoVersion = ""
    /// The host whose site is published; nil for the main site, and for an app.
    package var site: HostName?
    /// The app whose program is published; empty for a site.
    package var app = ""
    /// The patterns of the other branches that become drafts. `*` matches any text.
    var previews: [String] = []
    /// How often the source is polled.
    var interval = Duration.seconds(60)
    /// How long the build command may run.
    var buildTimeout = Duration.seconds(600)
    /// The credential for HTTP, as `TOKEN` or `USER:TOKEN`; empty for none. Secret.
    var token = ""
    /// The key of the webhook's signatures; empty for no webhook. Secret.
    var webhookSecret = ""
    /// The bucket; its name is empty for a repository.
    package var bucket = Configuration.Bucket()
    /// The object below the bucket's prefix that changes when the site is complete; empty for none.
    var marker = ""

    /// Creates a source with default settings.
    package init() {}

    /// The name, for listings.
    package var description: String { name }

    /// Whether it is a bucket and not a repository.
    var isBucket: Bool { !bucket.name.isEmpty }

    /// The repository or the bucket, for messages. It has no secret.
    var address: String { isBucket ? bucket.displayName : repository }

    /// What it publishes, for messages: "the main site", "blog.example.org" or "the app guestbook".
    var targetDescription: String { app.isEmpty ? site?.description ?? "the main site" : "the app \(app)" }

    /// Whether `name` can be a source's name.
    static func isValidName(_ name: String) -> Bool {
        (1...maxNameLength).contains(name.utf8.count) && !name.hasPrefix("-")
            && name.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) || $0 == 0x2D }
    }

    /// Returns the name of a source whose section has none. Two sources never publish the same site or app.
    static func defaultName(site: HostName?, app: String) -> String {
        guard app.isEmpty else { return app }
        let words = site?.description.split { !$0.isLetter && !$0.isNumber } ?? []
        return words.isEmpty ? mainSiteName : String(words.joined(separator: "-").prefix(maxNameLength))
    }
}

extension Configuration {
    /// Each `[[source]]`.
    package var sources: [SourceSettings] {
        get { self[feature: "source", default: []] }
        set { self[feature: "source", default: []] = newValue }
    }
}
