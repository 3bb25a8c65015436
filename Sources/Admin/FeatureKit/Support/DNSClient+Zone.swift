package import Outside
package import Wire

extension DNSClient {
    /// Whether the zone itself has an address for `host`. A router's rebind protection strips those in the home's prefix.
    package func hasAuthoritativeAddress(_ host: HostName) async -> Bool {
        guard let server = try? await zone(of: "\(host)").servers.first?.first else { return false }
        return await (try? DNSClient(resolvers: [server], timeout: .seconds(1)).addresses(of: "\(host)"))?.isEmpty
            == false
    }
}
