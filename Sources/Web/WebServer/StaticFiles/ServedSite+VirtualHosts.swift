internal import Synchronization
public import Wire

/// Virtual hosts: host names with their own site. All other hosts get the main site.
extension ServedSite {
    struct VirtualHosts {
        /// The sites by host name, including removed ones that haven't been freed yet.
        var sites: [String: ServedSite] = [:]
        var enabled: Set<String> = []
        /// Maps alias names to host names.
        var aliases: [String: String] = [:]
        var options: [String: SiteOptions] = [:]
    }

    /// The cache budget of each virtual host. It is smaller than the main site's, because a Pi may have several.
    private static var virtualHostBudget: MemoryBudget { MemoryBudget(preloadedBytes: 1 << 20, onDemandBytes: 2 << 20) }

    /// Sets which hosts have their own site. A new one responds with 503 until its site is activated.
    ///
    /// Nothing is freed here, so any thread may call this.
    public func setVirtualHosts(_ names: [HostName]) {
        virtualHosts.withLock { hosts in
            hosts.enabled = Set(names.map(\.description))
            for name in hosts.enabled where hosts.sites[name] == nil {
                let site = ServedSite(memory: Self.virtualHostBudget, corruptionReporter: corruptionReporter)
                site.options = hosts.options[name] ?? SiteOptions()
                hosts.sites[name] = site
            }
        }
        hasVirtualHosts.store(!names.isEmpty, ordering: .relaxed)
    }

    /// Frees the sites of removed virtual hosts. This can be slow.
    public func freeRemovedHosts() {
        let removed = virtualHosts.withLock { hosts in
            let removed = hosts.sites.filter { !hosts.enabled.contains($0.key) }
            for name in removed.keys { hosts.sites[name] = nil }
            return removed
        }
        withExtendedLifetime(removed) {}
    }

    /// Sets the aliases and options of all virtual hosts. May be called at any time.
    public func configureHosts(_ all: [(host: HostName, names: [HostName], options: SiteOptions)]) {
        virtualHosts.withLock { hosts in
            (hosts.aliases, hosts.options) = ([:], [:])
            for (host, names, options) in all {
                hosts.options[host.description] = options
                for name in names { hosts.aliases[name.description] = host.description }
            }
            for (name, site) in hosts.sites { site.options = hosts.options[name] ?? SiteOptions() }
        }
    }

    /// The aliases of these hosts, sorted alphabetically.
    public func aliases(of names: [HostName]) -> [HostName] {
        let wanted = Set(names.map(\.description))
        let aliases = virtualHosts.withLock { $0.aliases }
        return aliases.filter { wanted.contains($0.value) }.keys.compactMap { HostName($0) }.sorted()
    }

    /// The site of a virtual host; nil if the host has none.
    public func virtualHostSite(of host: HostName) -> ServedSite? {
        virtualHosts.withLock { $0.sites[host.description] }
    }

    /// The options of a virtual host, even if it has no published site yet.
    func options(of host: HostName) -> SiteOptions {
        virtualHosts.withLock { $0.options[host.description] } ?? SiteOptions()
    }

    /// The virtual host that serves `host`, directly or by alias; nil for the main site. `host` must be lowercase and
    /// without a port.
    func canonicalHost(of host: String) -> String? {
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        return virtualHosts.withLock { hosts in
            [name, hosts.aliases[name]].compactMap { $0 }.first(where: hosts.enabled.contains)
        }
    }

    /// The virtual host site that serves `host`; nil for the main site. `host` must be lowercase and without a port.
    public func virtualHostSite(serving host: String) -> ServedSite? {
        canonicalHost(of: host).flatMap { name in virtualHosts.withLock { $0.sites[name] } }
    }
}
