internal import Synchronization
public import Wire

/// Hosts that have a site of their own: what is asked for at another host comes from the main site.
extension ServedSite {
    struct Hosts {
        /// By the host's name, also those that are not freed yet.
        var sites: [String: ServedSite] = [:]
        var expected: Set<String> = []
        /// Other names for some of them.
        var aliases: [String: String] = [:]
        var options: [String: SiteOptions] = [:]
    }

    /// What is kept in memory of each: a Pi may have several, and the main site has the larger part.
    private static var budget: MemoryBudget { MemoryBudget(total: 1 << 20, recent: 2 << 20) }

    /// These hosts have a site of their own from now on, and no others. One that is new answers 503 until its site is activated.
    /// Nothing is freed here, so any thread may call this.
    public func expectHosts(_ names: [HostName]) {
        hosts.withLock { hosts in
            hosts.expected = Set(names.map(\.description))
            for name in hosts.expected where hosts.sites[name] == nil {
                let site = ServedSite(memory: Self.budget, doubts: doubts)
                site.options = hosts.options[name] ?? SiteOptions()
                hosts.sites[name] = site
            }
        }
        hasHosts.store(!names.isEmpty, ordering: .relaxed)
    }

    /// Frees the sites of hosts that have none any more. That takes a while.
    public func dropFormerHosts() {
        let former = hosts.withLock { hosts in
            let former = hosts.sites.filter { !hosts.expected.contains($0.key) }
            for name in former.keys { hosts.sites[name] = nil }
            return former
        }
        withExtendedLifetime(former) {}
    }

    /// What hosts' sites do beyond what their files say, and under which other names they are found. It may change at any time.
    public func configureHosts(_ all: [(host: HostName, names: [HostName], options: SiteOptions)]) {
        hosts.withLock { hosts in
            (hosts.aliases, hosts.options) = ([:], [:])
            for (host, names, options) in all {
                hosts.options[host.description] = options
                for name in names { hosts.aliases[name.description] = host.description }
            }
            for (name, site) in hosts.sites { site.options = hosts.options[name] ?? SiteOptions() }
        }
    }

    /// The other names under which the sites of these hosts are found, in the order of the alphabet.
    public func otherNames(of names: [HostName]) -> [HostName] {
        let wanted = Set(names.map(\.description))
        let aliases = hosts.withLock { $0.aliases }
        return aliases.filter { wanted.contains($0.value) }.keys.compactMap { HostName($0) }.sorted()
    }

    /// A host's own site; nil if it has none.
    public func ownSite(of host: HostName) -> ServedSite? { hosts.withLock { $0.sites[host.description] } }

    /// What the site of a host does beyond what its files say, whether anybody has published it or not.
    func options(of host: HostName) -> SiteOptions { hosts.withLock { $0.options[host.description] } ?? SiteOptions() }

    /// The name of the host whose site visitors get who asked for this one, in small letters and without a port; nil for this site.
    func owner(of host: String) -> String? {
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        return hosts.withLock { hosts in
            [name, hosts.aliases[name]].compactMap { $0 }.first(where: hosts.expected.contains)
        }
    }

    /// The site that visitors get who asked for this host, in small letters and without a port; nil for this one.
    func ownSite(at host: String) -> ServedSite? {
        owner(of: host).flatMap { name in hosts.withLock { $0.sites[name] } }
    }
}
