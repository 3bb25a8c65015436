public import Wire

extension VirtualRouter {
    /// The settings of a virtual router, which should be the same on all of its nodes.
    public struct Configuration: Hashable, Sendable {
        /// The virtual router identifier (VRID), 1...255.
        public var virtualRouterID: UInt8
        /// The floating addresses, of one family.
        public var addresses: [IPAddress]
        /// The time between two advertisements in centiseconds, 1...4095.
        public var interval: UInt16
        /// Whether a Backup takes over from an Active node of lower priority.
        public var preempt: Bool
        /// How long after startup preemption is held off.
        public var preemptDelay: Duration
        /// The maximum stall after which an Active node queries its peers instead of resigning at once. Must be shorter
        /// than the lease of its addresses. Zero gives strict RFC behaviour.
        public var stallTolerance: Duration
        /// How much longer an Active node may stay silent if its kernel answers liveness probes. Grows up to fivefold
        /// if its advertisements have been that late before. Zero disables probing, as in the RFC.
        public var gracePeriod: Duration
        /// The schedule of gratuitous ARP and unsolicited neighbour advertisements.
        public var announcements: AnnouncementSchedule

        /// Creates a configuration. The interval is clamped to 1...4095.
        public init(
            virtualRouterID: UInt8, addresses: [IPAddress], interval: UInt16, preempt: Bool = false,
            preemptDelay: Duration = .zero, stallTolerance: Duration = .zero,
            gracePeriod: Duration = .zero, announcements: AnnouncementSchedule = AnnouncementSchedule()
        ) {
            self.virtualRouterID = virtualRouterID
            self.addresses = addresses
            self.interval = min(
                max(interval, Advertisement.intervalRange.lowerBound), Advertisement.intervalRange.upperBound)
            self.preempt = preempt
            self.preemptDelay = preemptDelay
            self.stallTolerance = stallTolerance
            self.gracePeriod = gracePeriod
            self.announcements = announcements
        }
    }

    /// An effect for the caller to perform. Actions must be performed in the order returned.
    public enum Action: Hashable, Sendable {
        /// Send this advertisement to the other nodes.
        case advertise(Advertisement)
        /// Add the addresses to the interface.
        case claim
        /// Remove the addresses from the interface, if present.
        case release
        /// Like `release`, but after a handover: the successor already answers, and open connections here may finish.
        case releaseGracefully
        /// Send a gratuitous ARP or an unsolicited neighbour advertisement for the addresses.
        case announce
        /// Send a liveness probe to the Active node's kernel. Call `handleProbeAnswer` if it answers, or
        /// `handleProbeUnavailable` at once if probing is impossible.
        case sendLivenessProbe
        /// The state has changed.
        case transition(from: RouterState, to: RouterState, reason: TransitionReason)
        /// The Active node's configuration differs from ours. Reported once per change.
        case mismatchDetected(AdvertisementMismatch)
        /// An advertisement was ignored.
        case ignored(IgnoreReason)
    }
}
