import Wire

@testable import VRRP

extension FuzzTarget {
    /// A VRRP advertisement. The input is a flags byte, the source address and the message.
    ///
    /// Bit 0 selects IPv4. Bit 1 fixes the checksum without the pseudo-header, and bit 2 with it. Bit 3 makes the hop
    /// limit wrong.
    static let advertisement = FuzzTarget("advertisement", maxLength: 1100) {
        var seeds: [[UInt8]] = []
        for (source, isIPv4) in [(IPAddress.v4(0x0A4D_000B), true), (.v6(0xFE80_0000_0000_0000, 1), false)] {
            for (flags, coverage) in [
                (UInt8(0), IPv4ChecksumCoverage.pseudoHeader), (2, .messageOnly), (4, .pseudoHeader),
            ] {
                let message = Advertisement(
                    virtualRouterID: 51, priority: 100, interval: 100,
                    addresses: isIPv4 ? [.v4(0x0A4D_00FA), .v4(0x0A4D_00FB)] : [source, .v6(0x2001_0DB8 << 32, 7)]
                ).encoded(checksum: checksumMode(source, coverage))
                seeds.append([flags | (isIPv4 ? 1 : 0)] + source.bytes + message)
            }
        }
        return seeds
    } check: { bytes throws(Violation) in
        var input = InputReader(bytes)
        let flags = input.readByte()
        let isIPv4 = flags & 1 != 0
        guard let source = IPAddress(bytes: input.readBytes(isIPv4 ? 4 : 16)) else { return }
        var message = input.readRemainder()
        if flags & 6 != 0 {
            message = withValidChecksum(message, source, flags & 2 != 0 ? .messageOnly : .pseudoHeader)
        }
        let hopLimit: UInt8 = flags & 8 == 0 ? 255 : 254
        guard
            let received = try? Advertisement.decode(
                message, source: source, destination: destination(of: source), hopLimit: hopLimit)
        else { return }
        try require(hopLimit == 255, "an advertisement from beyond the link was taken")
        try checkFields(received.advertisement, from: message)
        try require(received.advertisement.addresses.first?.isIPv4 == isIPv4, "an advertisement of another family")
        let encoded = received.advertisement.encoded(checksum: checksumMode(source, received.coverage))
        let decoded = try? Advertisement.decode(
            encoded, source: source, destination: destination(of: source), hopLimit: 255)
        try require(decoded == received, "an advertisement changes on the way")
    }

    /// A VRRP advertisement as the payload of an encrypted datagram, where it has no checksum.
    static let sealedAdvertisement = FuzzTarget("sealed-advertisement", maxLength: 1100) {
        [[IPAddress.v4(0x0A4D_00FA)], [.v6(0xFE80_0000_0000_0000, 1), .v6(0x2001_0DB8 << 32, 7)]].map { addresses in
            Advertisement(virtualRouterID: 51, priority: 100, interval: 1, addresses: addresses)
                .encoded(checksum: .none)
        }
    } check: { bytes throws(Violation) in
        guard let advertisement = try? Advertisement.decode(sealed: bytes[...]) else { return }
        try checkFields(advertisement, from: bytes)
        let encoded = advertisement.encoded(checksum: .none)
        try require(encoded.count == bytes.count, "a sealed advertisement gets another length on the way")
        try require(
            (try? Advertisement.decode(sealed: encoded[...])) == advertisement,
            "a sealed advertisement changes on the way")
    }

    private static func checkFields(_ advertisement: Advertisement, from bytes: [UInt8]) throws(Violation) {
        let addresses = advertisement.addresses
        try require((1...255).contains(addresses.count), "\(addresses.count) addresses")
        try require(addresses.count == Int(bytes[3]), "another number of addresses than the message says")
        try require(addresses.allSatisfy { $0.isIPv4 == addresses[0].isIPv4 }, "addresses of two families")
        try require(
            Advertisement.intervalRange.contains(advertisement.interval), "an interval of \(advertisement.interval)")
    }

    private static func destination(of source: IPAddress) -> IPAddress {
        source.isIPv4 ? Advertisement.multicastIPv4 : Advertisement.multicastIPv6
    }

    private static func checksumMode(_ source: IPAddress, _ coverage: IPv4ChecksumCoverage) -> ChecksumMode {
        .packet(source: source, destination: destination(of: source), coverage: coverage)
    }

    /// The message with a correct checksum over its header and addresses; unchanged if it is truncated.
    private static func withValidChecksum(_ message: [UInt8], _ source: IPAddress, _ coverage: IPv4ChecksumCoverage)
        -> [UInt8]
    {
        guard message.count >= 8 else { return message }
        let length = 8 + Int(message[3]) * (source.isIPv4 ? 4 : 16)
        guard message.count >= length else { return message }
        let usesPseudoHeader = coverage == .pseudoHeader || !source.isIPv4
        let pseudoHeader =
            usesPseudoHeader
            ? Checksum.pseudoHeader(source: source, destination: destination(of: source), length: length) : []
        let sum = Checksum.compute(message.prefix(length), pseudoHeader: pseudoHeader)
        var result = message
        result[6] = UInt8(sum >> 8)
        result[7] = UInt8(sum & 0xFF)
        return result
    }
}
