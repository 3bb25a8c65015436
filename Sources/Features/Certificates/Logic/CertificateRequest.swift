internal import HomeRecords
internal import Wire

/// A request about certificates to another home. The response lists the homes that have done what it asks.
enum CertificateRequest: Hashable, Sendable {
    /// Keep this report about the sender's certificate.
    case report(HomeCertificate)
    /// Answer the challenges of the home `origin`, and pass them on to homes that it has no link to. Without tokens, it
    /// only asks which homes can be reached.
    case relay(RelayedChallenges, origin: HomeID, forwardTo: [HomeID])

    private static let maxHomeCount = 8

    /// Decodes a request. Trailing bytes come from a newer version and are ignored.
    init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        switch try reader.readInteger(UInt8.self) {
        case 1: self = .report(try HomeCertificate(from: &reader))
        case 2:
            let origin = HomeID(try reader.readInteger())
            let forwardTo = try Self.readHomes(&reader)
            self = .relay(try RelayedChallenges(from: &reader), origin: origin, forwardTo: forwardTo)
        default: throw .badValue
        }
    }

    /// The request's bytes.
    var encoded: [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .report(let certificate):
            writer.writeInteger(UInt8(1))
            certificate.write(to: &writer)
        case .relay(let challenges, let origin, let forwardTo):
            writer.writeInteger(UInt8(2))
            writer.writeInteger(origin.value)
            writer.writeBytes(Self.response(forwardTo))
            challenges.write(to: &writer)
        }
        return writer.bytes
    }

    /// Encodes a response.
    static func response(_ homes: [HomeID]) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(UInt8(min(homes.count, maxHomeCount)))
        for home in homes.prefix(maxHomeCount) { writer.writeInteger(home.value) }
        return writer.bytes
    }

    /// Decodes a response; empty if it is malformed.
    static func homes(inResponse bytes: [UInt8]) -> [HomeID] {
        var reader = ByteReader(bytes)
        return (try? readHomes(&reader)) ?? []
    }

    private static func readHomes(_ reader: inout ByteReader) throws(DecodeError) -> [HomeID] {
        let count = try reader.readInteger(UInt8.self)
        guard count <= maxHomeCount else { throw .badValue }
        var homes: [HomeID] = []
        for _ in 0..<count { homes.append(HomeID(try reader.readInteger())) }
        return homes
    }
}
