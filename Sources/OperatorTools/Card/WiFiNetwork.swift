internal import Crypto
internal import Settings
internal import Wire

/// A wireless network and the way in, as wpa_supplicant reads it.
struct WiFiNetwork: Hashable, Sendable {
    let name: String
    /// ISO 3166 says which channels are allowed where.
    let country: String
    private let preSharedKey: [UInt8]

    /// A network of this name (its SSID) with this pass phrase: 8 to 63 characters, or the 64 hexadecimal digits of the
    /// key itself. The country is two letters.
    init(name: String, passphrase: String, country: String) throws(FileEditError) {
        self.name = name
        self.country = try Self.validate(name: name, country: country)
        preSharedKey = try Self.deriveKey(passphrase, name: name)
    }

    private static let generatedMarker = "as `bramble image customize` wrote it"

    /// Whether a person has written this `wpa_supplicant.conf`, or something into it.
    static func isHandEdited(_ bytes: [UInt8]) -> Bool {
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        guard let first = lines.first else { return false }
        let settings = lines.dropFirst().map { $0.prefix { $0 != "=" } }
        return !first.contains(generatedMarker)
            || settings != ["country", "network", "\tssid", "\tscan_ssid", "\tpsk", "}"]
    }

    /// `wpa_supplicant.conf`. The pass phrase is not in it, but what is in it opens the network as well. A network that
    /// hides its name is found too, for it is asked for by name (`scan_ssid`).
    var text: String {
        """
        # \(TerminalText.escape(name)), \(Self.generatedMarker). Keep it secret: anyone with the psk can join the network.
        country=\(country)
        network={
        \tssid=\(encodedSSID)
        \tscan_ssid=1
        \tpsk=\(Self.hexadecimal(preSharedKey))
        }

        """
    }

    /// The name in quotes, or in hexadecimal if it has anything that a quoted one may not.
    private var encodedSSID: String {
        let isPlain = name.utf8.allSatisfy { (0x20...0x7E).contains($0) && $0 != 0x22 && $0 != 0x5C }
        return isPlain ? "\"\(name)\"" : Self.hexadecimal(Array(name.utf8))
    }

    /// The country as ISO 3166 has it; throws if it is none, or if no network can have this name.
    @discardableResult
    static func validate(name: String, country: String) throws(FileEditError) -> String {
        guard (1...32).contains(name.utf8.count) else {
            throw FileEditError("the name of a Wi-Fi network must have 1 to 32 bytes; this one has \(name.utf8.count).")
        }
        let code = country.uppercased()
        if Countries.codes.contains(code) { return code }
        let advice = code == "UK" ? " For the United Kingdom, use GB." : ""
        throw FileEditError(
            "\(TOMLNode.quoted(country)) isn't a country code. Use the two letters from ISO 3166, such as DE.\(advice)")
    }

    /// The key that WPA derives from a pass phrase: PBKDF2 with HMAC-SHA1, 4096 rounds, and the name as the salt
    /// (IEEE 802.11 annex J.4; RFC 8018 §5.2).
    private static func deriveKey(_ passphrase: String, name: String) throws(FileEditError) -> [UInt8] {
        let bytes = Array(passphrase.utf8)
        let digits = passphrase.compactMap(\.hexDigitValue)
        if bytes.count == 64, digits.count == 64 {
            return stride(from: 0, to: 64, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
        }
        guard (8...63).contains(bytes.count), bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            let counted = bytes.count == passphrase.count ? "" : " (letters such as ü count twice)"
            throw FileEditError(
                "a Wi-Fi passphrase must have 8 to 63 characters, on one line; this one has \(bytes.count)\(counted). "
                    + "A cluster can't use a network without a passphrase.")
        }
        let secret = SymmetricKey(data: bytes)
        let blocks = (1...2 as ClosedRange<UInt8>).flatMap { block in
            var last = hmacSHA1(Array(name.utf8) + [0, 0, 0, block], secret)
            var sum = last
            for _ in 1..<4096 {
                last = hmacSHA1(last, secret)
                for index in sum.indices { sum[index] ^= last[index] }
            }
            return sum
        }
        return Array(blocks.prefix(32))
    }

    private static func hmacSHA1(_ message: [UInt8], _ key: SymmetricKey) -> [UInt8] {
        Array(HMAC<Insecure.SHA1>.authenticationCode(for: message, using: key))
    }

    private static func hexadecimal(_ bytes: [UInt8]) -> String {
        bytes.map(\.hexadecimal).joined()
    }
}
