internal import FeatureKit
internal import Wire

extension FeatureContext {
    /// Returns the value of a build's variable `URL`. A source's host isn't the main site's, even before it has a site.
    func buildURL(of site: HostName?) -> String {
        sites.publicURL(of: site, reserved: node.view.configuration.sources.compactMap(\.site))
    }
}
