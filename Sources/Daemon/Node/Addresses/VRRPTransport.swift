internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// Sends and receives VRRP advertisements in standard mode, and counts dropped packets.
struct VRRPTransport {
    /// The outgoing interface and source address for one IP version.
    private struct Egress {
        let interface: UInt32
        let source: IPAddress
    }

    private let socket: AdvertisementSocket
    /// The unicast recipients of advertisements; nil to use multicast.
    private let unicastPeers: [IPAddress]?
    /// At most one per IP version, because a virtual router is on one link.
    private var egresses: [Egress] = []
    /// The number of dropped packets, by reason.
    private(set) var drops: [String: UInt64] = [:]

    /// Opens the sockets. Needs CAP_NET_RAW.
    init(_ configuration: Configuration) throws(SystemError) {
        socket = try AdvertisementSocket(
            protocolNumber: Advertisement.protocolNumber,
            groups: [Advertisement.multicastIPv4, Advertisement.multicastIPv6])
        unicastPeers = configuration.cluster.unicastOnly ? configuration.cluster.peers.map(\.ip) : nil
    }

    /// The descriptors to poll for reading.
    var descriptors: [Int32] { socket.descriptors }

    /// The current source addresses of advertisements.
    var primaryAddresses: PrimaryAddresses {
        PrimaryAddresses(
            ipv4: egresses.first { $0.source.isIPv4 }?.source, ipv6: egresses.first { !$0.source.isIPv4 }?.source)
    }

    /// Chooses the outgoing interfaces. `baseInterfaces` maps each floating address to its interface, if it has one.
    /// - Returns: The call that joins the multicast groups on them and returns the errors. It may block.
    mutating func update(baseInterfaces: [IPAddress: Interface], floating: Set<IPAddress>)
        -> @Sendable () -> [SystemError]
    {
        egresses = [true, false].compactMap { isIPv4 in
            let addresses = baseInterfaces.filter { $0.key.isIPv4 == isIPv4 }
            // If the addresses are on different links, the lowest one decides: arbitrary, but deterministic.
            guard let first = addresses.keys.min(by: { TieBreaker($0) < TieBreaker($1) }),
                let base = addresses[first], let source = base.sourceAddress(ipv4: isIPv4, except: floating)
            else { return nil }
            return Egress(interface: base.index, source: source.ip)
        }
        let links = unicastPeers == nil ? Set(egresses.map(\.interface)) : []
        let interfaces = Dictionary(
            baseInterfaces.values.map { ($0.index, $0) }, uniquingKeysWith: { first, _ in first })
        let joined = links.sorted().compactMap { interfaces[$0] }
        return { [socket] in socket.update(interfaces: joined) }
    }

    /// Sends an advertisement to the multicast group, or to each unicast peer of its IP version. Returns the send
    /// errors.
    func send(_ advertisement: Advertisement, checksum: Configuration.Floating.Checksum) -> [SystemError] {
        let isIPv4 = advertisement.addresses.first?.isIPv4 == true
        guard let egress = egresses.first(where: { $0.source.isIPv4 == isIPv4 }) else { return [] }
        let group = isIPv4 ? Advertisement.multicastIPv4 : Advertisement.multicastIPv6
        return (unicastPeers?.filter { $0.isIPv4 == isIPv4 } ?? [group]).compactMap { destination in
            let checksumMode = ChecksumMode.packet(
                source: egress.source, destination: destination,
                coverage: checksum == .message ? .messageOnly : .pseudoHeader)
            return socket.send(
                advertisement.encoded(checksum: checksumMode), from: egress.source, to: destination,
                interface: egress.interface)
        }
    }

    /// Returns the valid received advertisements with their senders, and counts the invalid ones.
    mutating func receive() -> [(advertisement: Advertisement, source: IPAddress)] {
        let batch = socket.drain()
        if batch.malformedCount > 0 { drops["advertisement_malformed", default: 0] += UInt64(batch.malformedCount) }
        return batch.packets.compactMap { packet in
            // A virtual router exists only on its own link (RFC 9568 §7.1).
            guard egresses.contains(where: { $0.interface == packet.interface }) else {
                drops["advertisement_other_link", default: 0] += 1
                return nil
            }
            do throws(DiscardReason) {
                let received = try Advertisement.decode(
                    packet.payload, source: packet.source, destination: packet.destination, hopLimit: packet.hopLimit)
                return (received.advertisement, packet.source)
            } catch {
                drops["advertisement_\(error.name)", default: 0] += 1
                return nil
            }
        }
    }
}
