/// What the DNS provider has for the names in `[dns]`. A job conforms to it.
package protocol DNSNameAccess: Sendable {
    /// Returns a name's addresses as the worker last saw them, and whether requests to the provider fail; nil if
    /// Bramble doesn't keep this name current.
    func state(ofName name: String, _ view: NodeView) -> (addresses: [String], isProviderFailing: Bool)?
}
