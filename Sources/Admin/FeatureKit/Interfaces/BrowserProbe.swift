/// A job that lets the dashboard's pages request the site. The daemon finds it among the jobs.
package protocol BrowserProbe: Sendable {
    /// The one URL of the site that pages may request; nil for none. Doesn't block.
    var probeURL: String? { get }
}
