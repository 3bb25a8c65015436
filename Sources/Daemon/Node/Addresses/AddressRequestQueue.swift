internal import LinuxPlatform
internal import Wire

/// A floating address together with the index of the interface that it is assigned to.
struct AddressBinding: Hashable, Sendable {
    let ip: IPAddress
    let interface: UInt32
}

/// Pending changes to floating addresses, coalesced to the latest request per address and interface.
///
/// The kernel may block a change while others hold its lock. Requests must not pile up meanwhile: renewals merge, and a
/// release cancels earlier requests.
struct AddressRequestQueue: Sendable {
    /// One operation for the worker thread to execute.
    enum Step: Hashable, Sendable {
        /// Add the address to the interface, or renew its lifetime.
        case claim(AddressBinding, Claim)
        /// Announce the address to the LAN, if it is on the interface.
        case announce(AddressBinding, on: Interface)
        /// Remove the address from the interface.
        case release(AddressBinding)
    }

    /// A request to add an address or renew its lifetime.
    struct Claim: Hashable, Sendable {
        /// When the claim was last requested. It expires unless it is repeated within the address's lifetime.
        var requestedAt: Instant
        /// Whether the node thread wants to be notified of success. Failure is always reported.
        var needsConfirmation: Bool
    }

    private enum Request {
        /// Keep the address on the interface: claim it, announce it, or both.
        case hold(Claim?, announcement: Interface?)
        case release
    }

    private var pending: [(binding: AddressBinding, request: Request)] = []

    var isEmpty: Bool { pending.isEmpty }

    /// Requests that an address be added or renewed. A pending announcement is sent after that.
    mutating func claim(_ binding: AddressBinding, _ claim: Claim) {
        guard let index = index(of: binding) else { return pending.append((binding, .hold(claim, announcement: nil))) }
        switch pending[index].request {
        case .hold(let pendingClaim, let announcement):
            var claim = claim
            if pendingClaim?.needsConfirmation == true { claim.needsConfirmation = true }
            pending[index].request = .hold(claim, announcement: announcement)
        // The address may still be on the interface; the claim restarts its lifetime.
        case .release: pending[index].request = .hold(claim, announcement: nil)
        }
    }

    /// Requests an announcement, unless the address is about to be released.
    mutating func announce(_ binding: AddressBinding, on interface: Interface) {
        guard let index = index(of: binding) else {
            return pending.append((binding, .hold(nil, announcement: interface)))
        }
        if case .hold(let claim, _) = pending[index].request {
            pending[index].request = .hold(claim, announcement: interface)
        }
    }

    /// Requests that the address be removed.
    mutating func release(_ binding: AddressBinding) {
        if let index = index(of: binding) {
            pending[index].request = .release
        } else {
            pending.append((binding, .release))
        }
    }

    /// Whether a claim or a release is pending. An announcement alone doesn't count.
    func isPending(_ binding: AddressBinding) -> Bool {
        switch index(of: binding).map({ pending[$0].request }) {
        case nil, .hold(nil, _): false
        case .hold, .release: true
        }
    }

    /// Dequeues the next step; nil if there is none. A release can still arrive between a claim and its announcement.
    mutating func next() -> Step? {
        guard let (binding, request) = pending.first else { return nil }
        switch request {
        case .hold(let claim?, let announcement?):
            pending[0].request = .hold(nil, announcement: announcement)
            return .claim(binding, claim)
        case .hold(let claim?, nil):
            pending.removeFirst()
            return .claim(binding, claim)
        case .hold(nil, let announcement):
            pending.removeFirst()
            return announcement.map { .announce(binding, on: $0) }
        case .release:
            pending.removeFirst()
            return .release(binding)
        }
    }

    private func index(of binding: AddressBinding) -> Int? { pending.firstIndex { $0.binding == binding } }
}
