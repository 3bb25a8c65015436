internal import LinuxPlatform
internal import Wire

/// A floating address on an interface, which has this index.
struct AddressPlace: Hashable, Sendable {
    let ip: IPAddress
    let interface: UInt32
}

/// What is to become of floating addresses and is not done yet: of each on each interface the latest wish alone.
///
/// The kernel may keep a change waiting for as long as others hold its lock. What is wished meanwhile must not pile up:
/// renewals become one, and a release takes back what was to be done before it.
struct AddressWishes: Sendable {
    /// The next thing to do.
    enum Step: Hashable, Sendable {
        /// Put the address there, or renew its lease.
        case claim(AddressPlace, Claim)
        /// Tell the LAN where it is, if it is there.
        case announce(AddressPlace, on: Interface)
        /// Take it off.
        case release(AddressPlace)
    }

    /// A lease that is wanted.
    struct Claim: Hashable, Sendable {
        /// When it was wanted last: one that nobody has repeated for as long as it lasts is void.
        var decidedAt: Instant
        /// Whether the node wants to know that the address is there. That it is refused, it is told in any case.
        var isAwaited: Bool
    }

    private enum Wish {
        case hold(Claim?, announcement: Interface?)
        case release
    }

    private var wishes: [(place: AddressPlace, wish: Wish)] = []

    /// Whether all is done.
    var isEmpty: Bool { wishes.isEmpty }

    /// Wants an address there. What waits to be announced is announced after that.
    mutating func claim(_ place: AddressPlace, _ claim: Claim) {
        guard let index = index(of: place) else { return wishes.append((place, .hold(claim, announcement: nil))) }
        switch wishes[index].wish {
        case .hold(let before, let announcement):
            var claim = claim
            if before?.isAwaited == true { claim.isAwaited = true }
            wishes[index].wish = .hold(claim, announcement: announcement)
        // It is there still, or may be: its lease begins anew.
        case .release: wishes[index].wish = .hold(claim, announcement: nil)
        }
    }

    /// Wants the LAN told, unless the address is to go.
    mutating func announce(_ place: AddressPlace, on interface: Interface) {
        guard let index = index(of: place) else {
            return wishes.append((place, .hold(nil, announcement: interface)))
        }
        if case .hold(let claim, _) = wishes[index].wish { wishes[index].wish = .hold(claim, announcement: interface) }
    }

    /// Wants the address gone from there.
    mutating func release(_ place: AddressPlace) {
        if let index = index(of: place) { wishes[index].wish = .release } else { wishes.append((place, .release)) }
    }

    /// Whether it is still to be put there or taken off; to be announced is nothing new.
    func isPending(_ place: AddressPlace) -> Bool {
        switch index(of: place).map({ wishes[$0].wish }) {
        case nil, .hold(nil, _): false
        case .hold, .release: true
        }
    }

    /// Takes out what is to be done next; nil if there is nothing. Between a claim and its announcement a release may come.
    mutating func next() -> Step? {
        guard let (place, wish) = wishes.first else { return nil }
        switch wish {
        case .hold(let claim?, let announcement?):
            wishes[0].wish = .hold(nil, announcement: announcement)
            return .claim(place, claim)
        case .hold(let claim?, nil):
            wishes.removeFirst()
            return .claim(place, claim)
        case .hold(nil, let announcement):
            wishes.removeFirst()
            return announcement.map { .announce(place, on: $0) }
        case .release:
            wishes.removeFirst()
            return .release(place)
        }
    }

    private func index(of place: AddressPlace) -> Int? { wishes.firstIndex { $0.place == place } }
}
