package import HTTPCore
package import Outside
package import Settings

/// How the settings let visitors from the Internet reach the cluster. Features fill it in from their own sections, so
/// that nobody else has to know those.
package struct Ingress: Sendable {
    /// A program on each node that brings visitors to a loopback port of the web server.
    package struct Connector: Sendable {
        /// The name of the tunnel that linked homes don't get, so that its host names always lead to this home.
        package static let unsharedName = "this-home"

        /// Its tunnel's name.
        package let name: String
        package let port: UInt16
        package let trust: ConnectorTrust
        /// The loopback port at which the connector itself listens; nil for none.
        package let readinessPort: UInt16?
        /// Whether the owner sets its host names in Cloudflare's dashboard.
        package let isCloudflare: Bool

        package init(name: String, port: UInt16, trust: ConnectorTrust, readinessPort: UInt16?, isCloudflare: Bool) {
            (self.name, self.port, self.trust) = (name, port, trust)
            (self.readinessPort, self.isCloudflare) = (readinessPort, isCloudflare)
        }
    }

    package var connectors: [Connector] = []
    /// Whether the router is asked to forward the web ports.
    package var forwardsPorts = false
    /// The account in which Bramble writes DNS records; nil if there is none, or its settings are incomplete.
    package var dnsProvider: DNSCredentials?
    /// The names that should point to the first home that works. A name may start with `*.`.
    package var dnsNames: [String] = []
    /// The name that should always point to one home, by the home's name.
    package var homeNames: [String: String] = [:]
    /// The names of homes, preferred one first. Other homes come after them.
    package var preferredHomes: [String] = []
    /// How long resolvers may cache the records.
    package var dnsTTL = Duration.zero
    /// Whether the records need the home's public IPv4 address.
    package var usesIPv4 = true
}

extension Configuration {
    /// What the features say about the way from the Internet.
    package var ingress: Ingress { Features.all.reduce(into: Ingress()) { $1.describe(self, in: &$0) } }
}
