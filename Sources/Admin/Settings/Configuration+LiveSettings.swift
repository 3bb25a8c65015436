public import NodeCore

extension Configuration {
    /// The part of the settings that `Node.reconfigure` applies.
    public var liveSettings: LiveSettings {
        var settings = LiveSettings(
            httpPort: http.port,
            floatingAddresses: floating.routers.map { FloatingAddress(ip: $0.address, virtualRouterID: $0.routerID) },
            priority: floating.priority, interval: floating.interval, preempt: floating.preempt)
        settings.leasedRouterID = floating.leasedRouterID
        settings.preemptDelay = floating.preemptDelay
        settings.mode = floating.mode == .standard ? .standard : .sealed
        settings.rebalancesAddresses = floating.spreadsAddresses
        settings.usesVirtualMAC = floating.usesVirtualMAC
        return settings
    }
}
