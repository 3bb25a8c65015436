internal import LinuxPlatform
internal import Wire

/// A floating address on an interface, which has this index.
struct AddressBinding: Hashable, Sendable {
    let ip: IPAddress
    let interface: UInt32
}

/// What is to become of floating addresses and is not done yet: of each on each interface the latest wish alone.
///
/// The kernel may keep a change waiting for as long as others hold its lock. What is wished meanwhile must not pile up:
/// renewals become one, and a release takes back what was to be done before it.
struct AddressRequestQueue: Sendable {
    /// The next thing to do.
    enum Step: Hashable, Sendable {
        /// Put the address there, or renew its lease.
        case claim(AddressBinding, Claim)
        /// Tell the LAN where it is, if it is there.
        case announce(AddressBinding, on: Interface)
        /// Take it off.
        case release(AddressBinding)
    }

    /// A lease that is wanted.
    struct Claim: Hashable, Sendable {
        /// When it was wanted last: one that nobody has repeated for as long as it lasts is void.
        var requestedAt: Instant
        /// Whether the node wants to know that the address is there. That it is refused, it is told in any case.
        var needsConfirmation: Bool
    }

    private enum Request {
        case hold(Claim?, announcement: Interface?)
        case release
    }

    private var pending: [(place: AddressBinding, wish: Request)] = []

    /// Whether all is done.
    var isEmpty: Bool { pending.isEmpty }

    /// Wants an address there. What waits to be announced is announced after that.
    mutating func claim(_ binding: AddressBinding, _ claim: Claim) {
        guard let index = index(of: binding) else { return pending.append((binding, .hold(claim, announcement: nil))) }
        switch pending[index].wish {
        case .hold(let before, let announcement):
            var claim = claim
            if before?.needsConfirmation == true { claim.needsConfirmation = true }
            pending[index].wish = .hold(claim, announcement: announcement)
        // It is there still, or may be: its lease begins anew.
        case .release: pending[index].wish = .hold(claim, announcement: nil)
        }
    }

    /// Wants the LAN told, unless the address is to go.
    mutating func announce(_ binding: AddressBinding, on interface: Interface) {
        guard let index = index(of: binding) else {
            return pending.append((binding, .hold(nil, announcement: interface)))
        }
        if case .hold(let claim, _) = pending[index].wish {
            pending[index].wish = .hold(claim, announcement: interface)
        }
    }

    /// Wants the address gone from there.
    mutating func release(_ binding: AddressBinding) {
        if let index = index(of: binding) {
            pending[index].wish = .release
        } else {
            pending.append((binding, .release))
        }
    }

    /// Whether it is still to be put there or taken off; to be announced is nothing new.
    func isPending(_ binding: AddressBinding) -> Bool {
        switch index(of: binding).map({ pending[$0].wish }) {
        case nil, .hold(nil, _): false
        case .hold, .release: true
        }
    }

    /// Takes out what is to be done next; nil if there is nothing. Between a claim and its announcement a release may come.
    mutating func next() -> Step? {
        guard let (binding, request) = pending.first else { return nil }
        switch request {
        case .hold(let claim?, let announcement?):
            pending[0].wish = .hold(nil, announcement: announcement)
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

    private func index(of binding: AddressBinding) -> Int? { pending.firstIndex { $0.place == binding } }
}
