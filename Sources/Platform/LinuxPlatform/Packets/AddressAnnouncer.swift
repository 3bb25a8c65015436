internal import CLinux
internal import Glibc
public import Wire

/// Sends announcements and conflict probes for floating addresses as raw frames (AF_PACKET).
public final class AddressAnnouncer: Sendable {
    private let socket: Descriptor

    /// Opens a packet socket that only sends, in the calling thread's network namespace. Needs CAP_NET_RAW.
    public init() throws(SystemError) {
        socket = try .packetSocket(Int32(SOCK_RAW.rawValue))
    }

    /// Announces once that `ip` is on this interface. Returns nil on success, otherwise the first error.
    ///
    /// Sends a gratuitous ARP request and reply for IPv4, and an unsolicited neighbour advertisement for IPv6.
    public func announce(_ ip: IPAddress, on interface: Interface) -> SystemError? {
        guard let mac = interface.mac else { return notEthernetError(ip, interface) }
        let frames: [[UInt8]] =
            switch ip {
            case .v4(let number):
                [ARPPacket.Operation.request, .reply].map {
                    EthernetFrame.broadcast(.announcement(of: number, at: mac, $0))
                }
            case .v6: NeighbourAdvertisement.frame(for: ip, at: mac).map { [$0] } ?? []
            }
        return send(frames, "announce \(ip) on \(interface.name)", interface)
    }

    /// Sends one ARP probe for an IPv4 address (RFC 5227 §2.1.1). Returns the error if sending fails.
    ///
    /// An `ARPWatcher` receives any reply.
    public func probe(_ ip: UInt32, on interface: Interface) -> SystemError? {
        guard let mac = interface.mac else { return notEthernetError(.v4(ip), interface) }
        let frame = EthernetFrame.broadcast(.probe(for: ip, from: mac))
        return send([frame], "probe for \(IPAddress.v4(ip)) on \(interface.name)", interface)
    }

    /// Sends one duplicate address detection probe for an IPv6 address (RFC 4862 §5.4.2). Returns the error if sending
    /// fails.
    ///
    /// A `NeighbourWatcher` receives any reply. The nonce identifies the probe's sender (RFC 7527 §4.1).
    public func solicit(_ ip: IPAddress, nonce: [UInt8], on interface: Interface) -> SystemError? {
        guard let mac = interface.mac else { return notEthernetError(ip, interface) }
        let frame = NeighbourSolicitation.frame(for: ip, from: mac, nonce: nonce)
        return send(frame.map { [$0] } ?? [], "probe for \(ip) on \(interface.name)", interface)
    }

    private func send(_ frames: [[UInt8]], _ operation: String, _ interface: Interface) -> SystemError? {
        var failure: SystemError?
        for frame in frames
        where bramble_send_frame(socket.rawValue, frame, frame.count, interface.index) != frame.count {
            failure = failure ?? .fromErrno(operation)
        }
        return failure
    }

    private func notEthernetError(_ ip: IPAddress, _ interface: Interface) -> SystemError {
        SystemError(
            operation: "announce \(ip) on \(interface.name)", code: EOPNOTSUPP,
            advice: "It isn't an Ethernet interface.")
    }
}

/// The advice for a permission error when opening a raw or packet socket.
let rawSocketAdvice = "Run bramble as root, or give the service the capability CAP_NET_RAW."
