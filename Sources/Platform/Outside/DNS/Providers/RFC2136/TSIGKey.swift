internal import Crypto
internal import FoundationEssentials
internal import Wire

/// Signs DNS requests and verifies their responses (RFC 8945).
struct TSIGKey: Sendable {
    /// The RDATA of a TSIG record, after the algorithm's name (§4.2).
    private struct Signature {
        var time: UInt64
        var fudge: UInt16 = 300
        var mac: [UInt8] = []
        var originalID: UInt16
        var error: UInt16 = 0
        var otherData: [UInt8] = []
    }

    private static let badTime: UInt16 = 18

    private let name: String
    private let encodedName: [UInt8]
    private let secret: [UInt8]
    private let algorithm: TSIGAlgorithm

    /// Creates a key; nil if the name or the secret isn't valid.
    init?(name: String, base64Secret: String, algorithm: TSIGAlgorithm) {
        self.name = DNSName.normalized(name)
        guard let encodedName = try? DNSMessageEncoder.encode(name: self.name),
            let secret = Data(base64Encoded: base64Secret), !secret.isEmpty
        else { return nil }
        self.encodedName = encodedName
        self.secret = Array(secret)
        self.algorithm = algorithm
    }

    /// `message` with a TSIG record, and that record's MAC, which the response's signature covers.
    func sign(_ message: DNSMessage, at time: UInt64) throws(DNSProviderError) -> (message: DNSMessage, mac: [UInt8]) {
        guard let bytes = try? DNSMessageEncoder.encode(message) else { throw .refused("the update is too large") }
        var signature = Signature(time: time, originalID: message.id)
        signature.mac = mac(of: bytes + variables(of: signature))
        var data = ByteWriter()
        data.writeBytes(timers(of: signature) + Self.lengthPrefixed(signature.mac))
        data.writeInteger(signature.originalID)
        data.writeInteger(UInt32(0))
        var signed = message
        signed.additionals.append(
            DNSRecord(name: name, kind: .tsig, recordClass: DNSRecord.Class.any, content: .opaque(data.bytes)))
        return (signed, signature.mac)
    }

    /// Throws unless `bytes` is a response that this key signed at about `time`, for the request with `requestMAC`.
    func verify(_ bytes: [UInt8], requestMAC: [UInt8], at time: UInt64) throws(DNSProviderError) {
        guard let response = try? DNSTransport.Response(bytes), let record = response.message.additionals.last,
            record.kind == .tsig, record.name == name, case .opaque(let data) = record.content,
            let signature = try? readSignature(data)
        else { throw .transient("the name server's answer isn't signed. Check that the server knows the TSIG key") }
        // A server that can't verify the request can't sign its refusal.
        guard signature.error == 0 || signature.error == Self.badTime else {
            throw .badCredentials("the name server refuses the TSIG key. Check its name, secret and algorithm")
        }
        // The signature covers the message as it was before the record was added.
        var covered = ByteWriter()
        covered.writeBytes(Self.lengthPrefixed(requestMAC))
        covered.writeInteger(signature.originalID)
        covered.writeBytes(bytes[2..<10])
        covered.writeInteger(UInt16(response.message.additionals.count - 1))
        covered.writeBytes(bytes[12..<response.lastRecordOffset])
        let expected = mac(of: covered.bytes + variables(of: signature))
        // `SymmetricKey` compares in constant time.
        guard signature.mac.count == expected.count, SymmetricKey(data: signature.mac) == SymmetricKey(data: expected)
        else { throw .transient("the name server's answer has a wrong signature") }
        guard signature.error == 0, max(time, signature.time) - min(time, signature.time) <= signature.fudge else {
            throw .transient("the clocks of this node and the name server differ by more than five minutes")
        }
    }

    private var encodedAlgorithm: [UInt8] { [UInt8(algorithm.rawValue.utf8.count)] + algorithm.rawValue.utf8 + [0] }

    private func mac(of bytes: [UInt8]) -> [UInt8] {
        switch algorithm {
        case .hmacSHA256: Array(HMAC<SHA256>.authenticationCode(for: bytes, using: SymmetricKey(data: secret)))
        case .hmacSHA512: Array(HMAC<SHA512>.authenticationCode(for: bytes, using: SymmetricKey(data: secret)))
        }
    }

    /// The algorithm's name, the time in 48 bits, and the fudge.
    private func timers(of signature: Signature) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeBytes(encodedAlgorithm)
        writer.writeInteger(signature.time << 16 | UInt64(signature.fudge))
        return writer.bytes
    }

    /// The TSIG variables (§4.3.3).
    private func variables(of signature: Signature) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeBytes(encodedName)
        writer.writeInteger(DNSRecord.Class.any)
        writer.writeInteger(UInt32(0))
        writer.writeBytes(timers(of: signature))
        writer.writeInteger(signature.error)
        writer.writeBytes(Self.lengthPrefixed(signature.otherData))
        return writer.bytes
    }

    private func readSignature(_ data: [UInt8]) throws(DecodeError) -> Signature {
        var reader = ByteReader(data)
        let algorithm = try reader.readBytes(encodedAlgorithm.count)
        guard String(decoding: algorithm, as: UTF8.self).lowercased().utf8.elementsEqual(encodedAlgorithm) else {
            throw .badValue
        }
        let timers = try reader.readInteger(UInt64.self)
        let signature = Signature(
            time: timers >> 16, fudge: UInt16(truncatingIfNeeded: timers),
            mac: Array(try reader.readBytes(Int(try reader.readInteger(UInt16.self)))),
            originalID: try reader.readInteger(), error: try reader.readInteger(),
            otherData: Array(try reader.readBytes(Int(try reader.readInteger(UInt16.self)))))
        try reader.expectEnd()
        return signature
    }

    private static func lengthPrefixed(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8(truncatingIfNeeded: bytes.count >> 8), UInt8(truncatingIfNeeded: bytes.count)] + bytes
    }
}
