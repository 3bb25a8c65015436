internal import Crypto
internal import FoundationEssentials
internal import Wire

/// An Ed25519 key with which Bramble reads one repository over SSH.
struct DeployKey: Hashable, Sendable {
    private let seed: [UInt8]
    private let publicKey: [UInt8]

    private static let type = "ssh-ed25519"

    /// Makes a random key.
    init() { self.init(Curve25519.Signing.PrivateKey()) }

    /// Reads a ``storedText``; nil if it is damaged.
    init?(storedText: String) {
        guard let seed = Data(base64Encoded: storedText),
            let key = try? Curve25519.Signing.PrivateKey(rawRepresentation: seed)
        else { return nil }
        self.init(key)
    }

    private init(_ key: Curve25519.Signing.PrivateKey) {
        (seed, publicKey) = (Array(key.rawRepresentation), Array(key.publicKey.rawRepresentation))
    }

    /// The private key's 32 bytes in Base64. Secret.
    var storedText: String { Data(seed).base64EncodedString() }

    /// The public key, as a line of `authorized_keys`.
    var publicLine: String { "\(Self.type) \(Data(publicBlob).base64EncodedString()) bramble" }

    /// The unencrypted file that `ssh -i` reads (OpenSSH's PROTOCOL.key). Secret.
    var privateFile: String {
        // Two equal check integers, the key, an empty comment, and padding to the block size.
        var body = [UInt8](repeating: 0, count: 8) + publicBlob + Self.strings([seed + publicKey, []])
        body += (0..<(8 - body.count % 8) % 8).map { UInt8($0 + 1) }
        let none = Array("none".utf8)
        var file = Array("openssh-key-v1\0".utf8) + Self.strings([none, none, []])
        file += [0, 0, 0, 1]
        file += Self.strings([publicBlob, body])
        let label = "OPENSSH PRIVATE KEY"
        return "-----BEGIN \(label)-----\n\(Data(file).base64EncodedString())\n-----END \(label)-----"
    }

    private var publicBlob: [UInt8] { Self.strings([Array(Self.type.utf8), publicKey]) }

    /// Encodes each field with its length (RFC 4251 §5).
    private static func strings(_ fields: [[UInt8]]) -> [UInt8] {
        var writer = ByteWriter()
        for field in fields {
            writer.writeInteger(UInt32(field.count))
            writer.writeBytes(field)
        }
        return writer.bytes
    }
}
