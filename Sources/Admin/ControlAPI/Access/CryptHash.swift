/// The crypt(5) hashes other than bcrypt that can be the dashboard's password.
///
/// libcrypt verifies them all. Their cost is limited, because every attempt to sign in pays it.
public enum CryptHash {
    /// The memory that one yescrypt hash may need, in bytes. Imager's and Debian's need 16 MiB.
    static let yescryptMemory = (1 << 20)...(32 << 20)
    /// The rounds of SHA-crypt. The default is 5,000.
    static let shaRounds = 1000...100_000

    /// Whether `text` is a complete yescrypt, sha256crypt or sha512crypt hash with an acceptable cost.
    public static func isSupported(_ text: String) -> Bool {
        var fields = text.utf8.split(separator: UInt8(ascii: "$"), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }[...]
        guard fields.popFirst() == "", let method = fields.popFirst(), let digest = fields.popLast(),
            let salt = fields.popLast(), fields.count <= 1, !salt.isEmpty, digits(salt + digest) != nil
        else { return false }
        switch method {
        case "y": return digest.count == 43 && salt.count <= 86 && fields.first.map(isYescryptCost) == true
        case "5": return digest.count == 43 && salt.count <= 16 && fields.allSatisfy(isSHACost)
        case "6": return digest.count == 86 && salt.count <= 16 && fields.allSatisfy(isSHACost)
        default: return false
        }
    }

    private static let alphabet = Array("./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)

    /// The values of base-64 digits; nil if there is another character.
    private static func digits(_ text: String) -> [Int]? {
        let values = text.utf8.compactMap { alphabet.firstIndex(of: $0) }
        return values.count == text.utf8.count ? values : nil
    }

    /// The parameters are the flavour `j`, log2(N) - 1 and r - 1, one digit each. A hash needs 128 × N × r bytes.
    private static func isYescryptCost(_ parameters: String) -> Bool {
        guard parameters.hasPrefix("j"), let values = digits(parameters), values.count == 3, values[1] < 24,
            values[2] < 48
        else { return false }
        return yescryptMemory.contains((128 * (values[2] + 1)) << (values[1] + 1))
    }

    private static func isSHACost(_ parameter: String) -> Bool {
        guard let rounds = Int(parameter.dropFirst("rounds=".count)) else { return false }
        return parameter == "rounds=\(rounds)" && shaRounds.contains(rounds)
    }
}
