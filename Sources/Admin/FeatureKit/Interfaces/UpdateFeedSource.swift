/// The job that looks for new releases. Find it among the jobs.
package protocol UpdateFeedSource: Sendable {
    /// The URL of the release's `update.json`; empty for none.
    var feedURL: String { get }
}
