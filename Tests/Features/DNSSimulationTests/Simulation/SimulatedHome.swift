import Wire

@testable import DNSFailover
@testable import HomeRecords

/// A home with its line, its router and its workers.
struct SimulatedHome {
    /// A running state machine.
    struct Worker {
        let number: Int
        var machine: Failover
        var connected: Set<HomeID> = []
        /// The provider has asked for a pause until then.
        var pausedUntil = Instant.zero
    }

    let index: Int
    var isOnline = true
    /// False behind CGNAT, too.
    var isPortOpen = true
    var canServe = true
    var hasIPv6 = false
    /// The number of times that the home has got a new address.
    var lease: UInt32 = 0
    /// More than one while the home's cluster is split.
    var workers: [Worker] = []

    var id: HomeID { HomeID(UInt64(index + 1)) }
    var ipv4: IPAddress { .v4(0x0B00_0000 | UInt32(index) << 16 | lease) }

    /// Whether visitors get the site at the home's current address.
    var works: Bool { isOnline && isPortOpen && canServe }

    /// The addresses that a worker finds. Each node has its own IPv6 address.
    func addresses(of worker: Int) -> AddressPair {
        AddressPair([ipv4] + (hasIPv6 ? [.v6(0x2001_0DB8 << 32 | UInt64(index), UInt64(worker))] : []))
    }

    /// The home that has, or had, an IPv4 address.
    static func index(of address: IPAddress) -> Int? {
        guard case .v4(let value) = address, value >> 24 == 11 else { return nil }
        return Int(value >> 16 & 0xFF)
    }
}
