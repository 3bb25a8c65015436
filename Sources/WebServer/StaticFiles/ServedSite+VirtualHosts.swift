internal import Synchronization
public import Wire

/// Hosts that have a site of their own: what is asked for at another host comes from the main site.
extension ServedSite {
    struct VirtualHosts {
        /// By the host's name, also those that are not freed yet.
        var sites: [String: ServedSite] = [:]
        var enabled: Set<String> = []
        /// Other names for some of them.
        var aliases: [String: String] = [:]
        var options: [String: SiteOptions] = [:]
    }

    /// What is kept in memory of each: a Pi may have several, and the main site has the larger part.
    private static var virtualHostBudget: MemoryBudget { MemoryBudget(preloadedBytes: 1 << 20, onDemandBytes: 2 << 20) }

    /// These hosts have a site of their own from now on, and no others. One that is new answers 503 until its site is activated.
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

    /// Frees the sites of hosts that have none any more. That takes a while.
    public func freeRemovedHosts() {
        let removed = virtualHosts.withLock { hosts in
            let removed = hosts.sites.filter { !hosts.enabled.contains($0.key) }
            for name in removed.keys { hosts.sites[name] = nil }
            return removed
        }
        withExtendedLifetime(removed) {}
    }

    /// What hosts' sites do beyond what their files say, and under which other names they are found. It may change at any time.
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

    /// The other names under which the sites of these hosts are found, in the order of the alphabet.
    public func aliases(of names: [HostName]) -> [HostName] {
        let wanted = Set(names.map(\.description))
        let aliases = virtualHosts.withLock { $0.aliases }
        return aliases.filter { wanted.contains($0.value) }.keys.compactMap { HostName($0) }.sorted()
    }

    /// A host's own site; nil if it has none.
    public func virtualHostSite(of host: HostName) -> ServedSite? {
        virtualHosts.withLock { $0.sites[host.description] }
    }

    /// What the site of a host does beyond what its files say, whether anybody has published it or not.
    func options(of host: HostName) -> SiteOptions {
        virtualHosts.withLock { $0.options[host.description] } ?? SiteOptions()
    }

    /// The name of the host whose site visitors get who asked for this one, in small letters and without a port; nil for this site.
    func canonicalHost(of host: String) -> String? {
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        return virtualHosts.withLock { hosts in
            [name, hosts.aliases[name]].compactMap { $0 }.first(where: hosts.enabled.contains)
        }
    }

    /// The site that visitors get who asked for this host, in small letters and without a port; nil for this one.
    func virtualHostSite(serving host: String) -> ServedSite? {
        canonicalHost(of: host).flatMap { name in virtualHosts.withLock { $0.sites[name] } }
    }
}
