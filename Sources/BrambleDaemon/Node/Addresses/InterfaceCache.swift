internal import LinuxPlatform
internal import Wire

/// The node thread's copy of the machine's network interfaces, as listed by `InterfaceManager`.
struct InterfaceCache {
    var interfaces: [Interface] = []
    /// The interfaces with a virtual router's MAC address; nil unless they are configured.
    var virtualMACs: VirtualMACInterfaces.State?
    /// Whether the first listing has finished or failed. Until then, an empty list means nothing.
    var isInitialized = false
    /// Whether the last listing succeeded.
    var lastListingSucceeded = true
    /// When to list the interfaces again, after a failure to list them or to create a virtual one.
    var retryAt: Instant?
    /// The local addresses used for gossip; nil before the first listing.
    var gossipAddresses: Set<IPAddress>?
    /// The interface warnings that were last reported.
    var warnings: [String] = []
}
