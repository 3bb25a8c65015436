internal import LinuxPlatform
internal import Wire

/// What the node thread knows of the machine's interfaces: `InterfaceManager` lists them.
struct InterfaceCache {
    var interfaces: [Interface] = []
    /// Those that have a virtual router's MAC address; nil unless the configuration asks for them.
    var virtualMACs: VirtualMACInterfaces.State?
    /// Whether the interfaces have been listed once, or could not be. Before that nothing is concluded from there being none.
    var isInitialized = false
    /// Whether they could be listed the last time.
    var lastListingSucceeded = true
    /// When to list them again, after that failed, or the making of one did.
    var retryAt: Instant?
    /// The addresses to gossip at; nil before the first look.
    var gossipAddresses: Set<IPAddress>?
    /// What people were told of the interfaces last.
    var warnings: [String] = []
}
