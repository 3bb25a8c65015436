internal import HomeRecords
internal import Wire

/// Keeps two workers of one home from overwriting each other's addresses in turn. Each node has its own IPv6 address, so
/// they differ for as long as a cluster is split.
struct AddressHold: Sendable {
    /// What this worker had found when the records last agreed with it.
    private var agreed: (found: AddressPair, at: Instant)?

    /// Returns the addresses that the records should have, given those that they have.
    ///
    /// A version for which the lookup failed keeps its address. If somebody else has replaced this worker's addresses,
    /// they are only written again after `delay`.
    mutating func addresses(
        replacing current: AddressPair, in view: HomeView, delay: Duration = FailoverTiming.addressHold
    ) -> AddressPair {
        let wanted =
            current == view.addresses
            ? current : AddressPair((view.addresses.all + current.all).filter(view.settings.writes))
        if wanted == current {
            agreed = (view.addresses, view.now)
        } else if let agreed, agreed.found == view.addresses, agreed.at.duration(to: view.now) < delay {
            return current
        }
        return wanted
    }
}
