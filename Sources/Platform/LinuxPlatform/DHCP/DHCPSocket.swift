internal import CLinux
internal import Glibc
internal import Wire

/// A packet socket for a DHCP client that is separate from the host's own, on one interface.
///
/// Frames are sent from the client's own MAC address, which is added to the NIC's unicast filter as a macvlan would do.
/// No interface is created that a network manager could pick up, and nothing needs cleanup: the kernel removes the
/// address when the socket closes, however the process ends.
///
/// A BPF filter drops everything but replies to this client.
///
/// Opening and closing take ten milliseconds or more, because the kernel reconfigures the NIC.
public final class DHCPSocket: Sendable {
    private let socket: Descriptor
    /// The index of the interface.
    public let interface: UInt32
    /// The client's MAC address (`chaddr`).
    public let hardwareAddress: MACAddress
    /// The source of sent frames: the client's address or the interface's.
    private let sourceMAC: MACAddress

    /// Opens a socket on an interface. Needs CAP_NET_RAW.
    ///
    /// With `fromOwnMAC`, frames come from the interface's address. Otherwise they come from `hardwareAddress`, and the
    /// interface also accepts frames for it.
    public init(on interface: Interface, hardwareAddress: MACAddress, fromOwnMAC: Bool = false) throws(SystemError) {
        socket = try .packetSocket(Int32(SOCK_RAW.rawValue), "a packet socket for DHCP")
        self.interface = interface.index
        self.hardwareAddress = hardwareAddress
        sourceMAC = fromOwnMAC ? interface.mac ?? hardwareAddress : hardwareAddress
        try check(bramble_attach_dhcp_filter(socket.rawValue, hardwareAddress.bytes), "filter DHCP packets")
        _ = bramble_enable_auxdata(socket.rawValue)
        if sourceMAC != interface.mac {
            try check(
                bramble_add_hardware_address(socket.rawValue, interface.index, hardwareAddress.bytes),
                "make \(interface.name) accept packets for \(hardwareAddress)")
        }
        try check(
            bramble_bind_packet(socket.rawValue, EtherType.ipv4, interface.index),
            "listen for DHCP on \(interface.name)")
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { socket.rawValue }

    /// Broadcasts a message from 0.0.0.0. Returns nil on success, otherwise the error.
    public func broadcast(_ message: [UInt8]) -> SystemError? {
        send(DHCPFrame.request(message, from: sourceMAC))
    }

    /// Sends a message to a server from a local address. Uses a link-layer broadcast if `mac` is nil. Returns nil on
    /// success, otherwise the error.
    public func send(_ message: [UInt8], from source: UInt32, to server: UInt32, at mac: MACAddress?) -> SystemError? {
        send(
            DHCPFrame.request(
                message, from: sourceMAC, to: mac ?? .broadcast, sourceIP: source, destinationIP: server))
    }

    private func send(_ frame: [UInt8]) -> SystemError? {
        let sent = bramble_send_frame(socket.rawValue, frame, frame.count, interface)
        return sent == frame.count ? nil : .fromErrno("send DHCP on interface \(interface)")
    }

    /// Reads at most `limit` queued frames, skipping any that are not valid DHCP frames; never blocks.
    public func drain(limit: Int = 16) -> [DHCPFrame] {
        var frames: [DHCPFrame] = []
        var buffer = [UInt8](repeating: 0, count: 2048)
        for _ in 0..<limit {
            var isChecksumPending: Int32 = 0
            let count = bramble_receive_frame(socket.rawValue, &buffer, buffer.count, &isChecksumPending)
            guard count >= 0 else { break }
            guard count <= buffer.count else { continue }
            let bytes = Array(buffer.prefix(count))
            if let frame = try? DHCPFrame(decoding: bytes, isChecksumPending: isChecksumPending != 0) {
                frames.append(frame)
            }
        }
        return frames
    }
}
