internal import Crypto
internal import Settings
internal import Wire

/// A Wi-Fi network and its credentials, for wpa_supplicant.
struct WiFiNetwork: Hashable, Sendable {
    let ssid: String
    /// The ISO 3166 country code, which determines the allowed channels; nil for those allowed everywhere.
    let country: String?
    /// Nil for an open network.
    private let preSharedKey: [UInt8]?

    /// Creates a network from its SSID, passphrase and two-letter country code. The passphrase is 8 to 63 characters,
    /// or the key itself as 64 hexadecimal digits, or nil for an open network.
    init(ssid: String, passphrase: String?, country: String?) throws(FileEditError) {
        self.ssid = ssid
        self.country = try Self.validate(ssid: ssid, country: country)
        preSharedKey = if let passphrase { try Self.deriveKey(passphrase, ssid: ssid) } else { nil }
    }

    private static let generatedMarker = "as `bramble image customize` wrote it"

    /// Whether the user has written or edited this `wpa_supplicant.conf`.
    static func isHandEdited(_ bytes: [UInt8]) -> Bool {
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        guard let first = lines.first else { return false }
        let settings = lines.dropFirst().map { $0.prefix { $0 != "=" } }
        return !first.contains(generatedMarker)
            || settings != ["country", "network", "\tssid", "\tscan_ssid", "\tpsk", "}"]
    }

    /// The content of `wpa_supplicant.conf`. It has the derived key instead of the passphrase, but is just as secret.
    /// `scan_ssid` probes by name, which also finds hidden networks.
    var text: String {
        """
        # \(TerminalText.escape(ssid)), \(Self.generatedMarker). Keep it secret: anyone with the psk can join the network.
        \(country.map { "country=\($0)\n" } ?? "")network={
        \tssid=\(encodedSSID)
        \tscan_ssid=1
        \t\(preSharedKey.map { "psk=\(Self.hexadecimal($0))" } ?? "key_mgmt=NONE")
        }

        """
    }

    /// The SSID in quotes, or in hexadecimal if it has characters that can't be quoted.
    private var encodedSSID: String {
        let isPlain = ssid.utf8.allSatisfy { (0x20...0x7E).contains($0) && $0 != 0x22 && $0 != 0x5C }
        return isPlain ? "\"\(ssid)\"" : Self.hexadecimal(Array(ssid.utf8))
    }

    /// Validates the SSID's length and the country, and returns the uppercase ISO 3166 code.
    @discardableResult
    static func validate(ssid: String, country: String?) throws(FileEditError) -> String? {
        guard (1...32).contains(ssid.utf8.count) else {
            throw FileEditError("the name of a Wi-Fi network must have 1 to 32 bytes; this one has \(ssid.utf8.count).")
        }
        guard let country else { return nil }
        let code = country.uppercased()
        if Countries.codes.contains(code) { return code }
        let advice = code == "UK" ? " For the United Kingdom, use GB." : ""
        throw FileEditError(
            "\(TOMLNode.quoted(country)) isn't a country code. Use the two letters from ISO 3166, such as DE.\(advice)")
    }

    /// Derives the WPA pre-shared key: PBKDF2 with HMAC-SHA1, 4096 rounds, and the SSID as the salt (IEEE 802.11 annex
    /// J.4; RFC 8018 §5.2).
    private static func deriveKey(_ passphrase: String, ssid: String) throws(FileEditError) -> [UInt8] {
        let bytes = Array(passphrase.utf8)
        let digits = passphrase.compactMap(\.hexDigitValue)
        if bytes.count == 64, digits.count == 64 {
            return stride(from: 0, to: 64, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
        }
        guard (8...63).contains(bytes.count), bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            let multibyteHint = bytes.count == passphrase.count ? "" : " (letters such as ü count twice)"
            throw FileEditError(
                "a Wi-Fi passphrase must have 8 to 63 characters, on one line; this one has \(bytes.count)\(multibyteHint). "
                    + "A cluster can't use a network without a passphrase.")
        }
        let secret = SymmetricKey(data: bytes)
        let blocks = (1...2 as ClosedRange<UInt8>).flatMap { block in
            var digest = hmacSHA1(Array(ssid.utf8) + [0, 0, 0, block], secret)
            var xorSum = digest
            for _ in 1..<4096 {
                digest = hmacSHA1(digest, secret)
                for index in xorSum.indices { xorSum[index] ^= digest[index] }
            }
            return xorSum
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
