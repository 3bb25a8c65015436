package import Settings
package import Wire

extension Configuration.HTTP {
    /// Whether the web server accepts connections to `ip`. A listed wildcard covers only its own IP version.
    package func listens(at ip: IPAddress) -> Bool {
        addresses.isEmpty || addresses.contains(ip) || addresses.contains(ip.isIPv4 ? .v4(0) : .v6(0, 0))
    }
}
