internal import Deploying

/// A repository or a bucket that the cluster follows. It has no secret.
struct SourceStatus: Codable, Hashable, Sendable {
    /// What has become of the latest commit.
    enum State: String, CaseIterable, Codable, Hashable, Sendable {
        /// Nothing has been built yet, or the next build waits for its turn.
        case waiting
        /// A node fetches, builds or publishes it.
        case building
        /// It is what visitors get.
        case live
        /// It was published, and then somebody rolled back or published something else.
        case replaced
        /// Its build has failed.
        case failed
        /// The source can't be read.
        case unreachable
    }

    /// A commit, or one version of a bucket's contents.
    struct Commit: Codable, Hashable, Sendable {
        /// The ID, in hexadecimal digits.
        var id: String
        /// The first line of its message; empty while it isn't known. Other people wrote it.
        var subject: String
        /// When its build began or ended, as Unix time in seconds; nil if the clock wasn't set.
        var time: UInt64?
    }

    /// Another branch, and its draft.
    struct Preview: Codable, Hashable, Sendable {
        /// The branch's name. Other people wrote it.
        var branch: String
        /// `live` if its commit is a draft, and `replaced` if that draft is gone or equals a release.
        var state: State
        /// The ID of its commit.
        var commit: String
        /// The ID of its draft; nil if it has none.
        var release: String?
    }

    /// The source's name.
    var name: String
    /// The repository's address, or `s3://BUCKET/PREFIX`.
    var address: String
    /// The branch in the settings; nil for the default, and for a bucket.
    var branch: String?
    /// The version of Hugo that builds get; nil for the installed one.
    var hugoVersion: String?
    /// The host whose site it publishes; nil for the main site, and for an app.
    var site: String?
    /// The app whose program it publishes.
    var app: String?
    /// What has become of the latest commit.
    var state = State.waiting
    /// The latest commit whose build has begun.
    var commit: Commit?
    /// The last commit that was published.
    var published: Commit?
    /// What has failed, what still works and what to do, in full sentences; nil if nothing has.
    var problem: String?
    /// What doesn't work in the live commit's files; nil if there is nothing.
    var warnings: [String]?
    /// What the site still needed when it was published, such as a DNS record.
    var note: String?
    /// The command that `problem` suggests, if the dashboard has a button for it.
    var remedy: SourceRemedy?
    /// The path of its webhook at the site's address; nil if it has none.
    var webhook: String?
    /// The branches that become drafts; nil if there are none.
    var previews: [Preview]?
    /// The ``SourceReply/request`` of the last `deploy` that has ended.
    var finishedRequest: UInt64?

    /// Returns the path of a source's webhook.
    static func webhookPath(of name: String) -> String { "/.bramble/hook/\(name)" }

    enum CodingKeys: String, CodingKey {
        case name, address, branch, site, app, state, commit, published, problem, remedy, webhook, previews, warnings,
            note
        case finishedRequest = "finished_request"
        case hugoVersion = "hugo_version"
    }
}
