/// What a password of the dashboard must be like.
public enum PasswordRule {
    /// The minimum number of characters.
    public static let minLength = 8
    /// The maximum number of bytes. bcrypt would ignore the rest.
    public static let maxByteCount = 72

    /// Returns why a password can't be used, as a sentence; nil if it can.
    public static func problem(with password: String) -> String? {
        if password.utf8.count > maxByteCount {
            return "The password is too long. It can have \(maxByteCount) letters and digits, or fewer with accents."
        }
        if password.count < minLength { return "The password is too short. It needs \(minLength) characters or more." }
        if password.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F || $0.value == 0xFFFD }) {
            return "The password has a character that nobody can type. Use plain text in UTF-8."
        }
        return nil
    }
}
