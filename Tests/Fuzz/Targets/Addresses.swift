import Wire

@testable import DHCP

extension FuzzTarget {
    private static let clientMAC: [UInt8] = [2, 0, 0, 0, 0, 9]
    private static let server: UInt32 = 0x0A4D_0001

    /// A DHCP server's reply, with typical options.
    private static func reply(_ kind: DHCPMessage.MessageType, transactionID: UInt32) -> DHCPMessage {
        var message = DHCPMessage(.reply, kind, transactionID: transactionID, hardwareAddress: clientMAC)
        message.yourAddress = 0x0A4D_00C8
        message.options.serverIdentifier = server
        message.options.subnetMask = 0xFFFF_FF00
        message.options.router = server
        message.options.leaseSeconds = 3600
        message.options.renewalSeconds = 1800
        message.options.rebindingSeconds = 3000
        message.options.errorMessage = Array("as you wish".utf8)
        return message
    }

    /// A DHCP message must survive an encode and decode round trip.
    static let dhcpMessage = FuzzTarget("dhcp-message", maxLength: 1500) {
        var discover = DHCPMessage(.request, .discover, transactionID: 7, hardwareAddress: clientMAC)
        discover.options.hostName = Array("bramble".utf8)
        discover.options.parameterRequestList = [1, 3, 51, 54, 58, 59]
        discover.options.clientIdentifier = [255, 1, 2, 3]
        discover.options.maxMessageSize = 1500
        discover.options.requestedAddress = 0x0A4D_00C8
        // An offer with option overload: more options in the `sname` and `file` fields (RFC 2132 §9.3).
        var overloaded = Array(reply(.offer, transactionID: 7).encoded.prefix(240))
        overloaded += [52, 1, 3, 255]
        overloaded.replaceSubrange(108..<111, with: [53, 1, 2])
        overloaded.replaceSubrange(44..<48, with: [12, 2, 97, 98])
        return [discover.encoded, reply(.offer, transactionID: 7).encoded, reply(.nak, transactionID: 7).encoded]
            + [overloaded]
    } check: { bytes throws(Violation) in
        guard let message = try? DHCPMessage(decoding: bytes) else { return }
        try require(message.hardwareAddress.count == 6, "a hardware address of \(message.hardwareAddress.count) bytes")
        let byteOptions = [
            message.options.hostName, message.options.parameterRequestList, message.options.errorMessage,
            message.options.clientIdentifier,
        ].compactMap { $0 }
        try require(byteOptions.allSatisfy { $0.count <= bytes.count }, "an option longer than its message")
        let encoded = message.encoded
        guard let decoded = try? DHCPMessage(decoding: encoded) else {
            throw Violation(description: "a message that was read cannot be read again")
        }
        try require(decoded.encoded == encoded, "a message changes on the way")
        // The encoder truncates options to 255 bytes and omits empty ones.
        if byteOptions.allSatisfy({ (1...255).contains($0.count) }) {
            try require(decoded == message, "a message changes on the way, beyond what is cut")
        }
    }

    /// The DHCP client against arbitrary replies. Bits 0 and 1 of each opcode select the event; its arguments follow.
    static let dhcpClient = FuzzTarget("dhcp-client", maxLength: 3000) {
        let steps: [[UInt8]] = [.offer, .ack, .nak].map { kind in
            [0] + InputReader.lengthPrefixed(reply(kind, transactionID: 0).encoded)
        }
        let wait: [UInt8] = [1, 200]
        let runs: [[[UInt8]]] = [
            [steps[0], steps[1]], [steps[0], steps[2], wait, steps[0], steps[1]], [wait, wait],
            [steps[0], steps[1], wait, wait, steps[1], wait, wait, wait, [2]],
        ]
        return runs.map { Array($0.joined()) }
    } check: { bytes throws(Violation) in
        var run = ClientRun()
        try run.checkActions(
            run.client.start(remembered: bytes.first == 1 ? 0x0A4D_00C8 : nil, at: run.now), answering: 0)
        var input = InputReader(bytes)
        for _ in 0..<64 where !input.isEmpty { try run.step(&input) }
    }

    /// A DHCP client and its virtual clock, driven by the fuzz input.
    private struct ClientRun {
        static let network = DHCPClient.Network(address: 0x0A4D_0000, prefix: 24)
        /// A node's own address, which the client must never lease.
        static let nodeAddress: UInt32 = 0x0A4D_000B
        var now = Instant(nanoseconds: 1_000_000_000)
        var client = DHCPClient(
            .init(
                clientIdentifier: [255, 0, 0, 0, 1], hardwareAddress: clientMAC, wantsBroadcast: true, hostName: "b"),
            constraints: .init(networks: [network], nodeAddresses: [nodeAddress]), random: SeededGenerator(seed: 1))

        mutating func step(_ input: inout InputReader) throws(Violation) {
            switch input.readByte() & 3 {
            case 0:
                var message = input.readLengthPrefixed()
                // Patch in the client's transaction ID, which any machine on the LAN can observe.
                if message.count >= 8 {
                    let number = client.transactionID
                    let bytes = (0..<4).map { UInt8(truncatingIfNeeded: number >> (24 - 8 * $0)) }
                    message.replaceSubrange(4..<8, with: bytes)
                }
                try checkActions(client.receive(message, from: [2, 0, 0, 0, 0, 1], at: now), answering: message.count)
            case 1:
                let deadline = client.nextDeadline ?? now
                now = max(now, deadline).advanced(by: .milliseconds(Int(input.readByte())))
                let previousDeadline = client.nextDeadline
                try checkActions(client.deadlineReached(at: now), answering: nil)
                if previousDeadline.map({ $0 <= now }) == true {
                    try require(client.nextDeadline.map { $0 > now } ?? true, "time does not go on in \(client.state)")
                }
            case 2: try checkActions(client.decline(at: now), answering: nil)
            default: now = now.advanced(by: .seconds(1))
            }
        }

        /// Checks that leases and messages are valid, and that one event causes at most one message.
        func checkActions(_ actions: [DHCPClient.Action], answering count: Int?) throws(Violation) {
            try require(actions.count <= 4, "\(actions.count) actions at once")
            var sent = 0
            for action in actions {
                switch action {
                case .send(let bytes, _):
                    sent += 1
                    try require(bytes.count <= 548, "a message of \(bytes.count) bytes")
                    try require((try? DHCPMessage(decoding: bytes)) != nil, "a message that nobody can read")
                case .bound(let lease):
                    try require(Self.network.contains(lease.address), "took an address of another network")
                    try require(lease.address != Self.nodeAddress, "took an address that a node has")
                    try require(
                        .zero < lease.renewalTime && lease.renewalTime <= lease.rebindingTime
                            && lease.rebindingTime <= lease.duration,
                        "times out of order: \(lease)")
                default: break
                }
            }
            try require(sent <= 1, "\(sent) messages at once")
        }
    }
}
