public import Settings
internal import WebServer

/// A user name and password hash, as `bramble password` prints them.
public struct PasswordEntry: Sendable {
    /// The bcrypt hash. It doesn't reveal the password, but allows offline guessing.
    public let hash: String
    private let name: String

    /// Hashes the password of the user `name`, which takes a moment.
    public init(_ password: String, for name: String) throws(FileEditError) {
        guard !password.isEmpty else { throw FileEditError("the password is empty.") }
        guard !name.isEmpty, !name.contains(":"), name.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw FileEditError("a name can't be empty, and can't have a colon or control characters.")
        }
        self.name = name
        do throws(PasswordHash.Failure) {
            hash = try PasswordHash(of: password).text
        } catch {
            switch error {
            case .tooLong:
                throw FileEditError(
                    "the password is too long: only \(PasswordHash.maxPasswordLength) bytes would count.")
            case .zeroByte: throw FileEditError("the password has a zero byte, which nobody can type.")
            case .unsupported:
                throw FileEditError("this system's libcrypt can't make bcrypt hashes. Install libcrypt1.")
            }
        }
    }

    /// An example `[[protect]]` table with this user, for `bramble.toml`.
    public var tomlSnippet: String {
        let isBareKey = name.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
                true
            default: false
            }
        }
        let key = isBareKey ? name : TOMLNode.quoted(name, limit: .max)
        return "[[protect]]\npath = \"/private\"\nusers = { \(key) = \"\(hash)\" }\n"
    }
}
