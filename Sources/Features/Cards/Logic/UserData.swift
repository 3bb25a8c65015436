/// The settings in `user-data`, the cloud-init file with the host name, the time zone and the user.
struct UserData: Hashable, Sendable {
    /// A user's password, as the file has it.
    enum Password: Hashable, Sendable {
        /// A crypt(5) hash, which may be malformed.
        case hash(String)
        /// The password itself.
        case plainText(String)
    }

    /// The first label of the host name, in lowercase. It is a valid label (RFC 1123 §2.1).
    private(set) var hostName: String?
    /// The IANA name of the time zone, which may be unknown.
    private(set) var timeZone: String?
    /// The first user's password.
    private(set) var password: Password?
    /// The lines for `authorized_keys`, which may be malformed: the first user's, and those at the top level.
    private(set) var sshKeys: [String] = []
    /// What Bramble doesn't use, apart from what Imager adds without being asked.
    private(set) var ignored = IgnoredSettings()

    /// Parses the file, as Imager 1.9 and 2 write it.
    init(parsing text: String) throws(ImagerError) {
        var users: [YAMLValue] = []
        for field in try YAMLValue(parsing: text).fields ?? [] where field.value != .null {
            switch (field.key, field.value) {
            case ("hostname", .text(let name)): readHostName(name)
            case ("timezone", .text(let name)): timeZone = name
            // "default" stands for the distribution's own user.
            case ("user", let value), ("users", let value): users += value.elements.filter { $0 != .text("default") }
            case ("ssh_authorized_keys", let value): readKeys(value)
            case ("ssh_pwauth", let value): if value.isTrue { ignored.add("SSH login with a password") }
            case ("packages", .list([.text("avahi-daemon")])), ("runcmd", Self.sshCommand): break
            case ("manage_etc_hosts", _), ("manage_resolv_conf", _), ("apt", _), ("enable_ssh", _): break
            default: ignored.add(key: field.key)
            }
        }
        if let user = users.first { readUser(user) }
        if users.count > 1 { ignored.add("all users but the first") }
    }

    private static let sshCommand = YAMLValue.list([.list(["systemctl", "enable", "--now", "ssh"].map(YAMLValue.text))])

    private mutating func readHostName(_ name: String) {
        let label = name.utf8.prefix { $0 != UInt8(ascii: ".") }
        let hyphen = UInt8(ascii: "-")
        guard (1...63).contains(label.count), label.allSatisfy({ $0.isLetterOrDigit || $0 == hyphen }),
            label.first != hyphen, label.last != hyphen
        else { return ignored.add("the host name (it can only have letters, digits and hyphens)") }
        hostName = String(decoding: label, as: UTF8.self).lowercased()
    }

    private mutating func readUser(_ user: YAMLValue) {
        if user.text != nil || user["name"] != .null { ignored.add("the user name (SSH logs in as root)") }
        for field in user.fields ?? [] where field.value != .null {
            switch (field.key, field.value) {
            case ("passwd", .text(let hash)), ("hashed_passwd", .text(let hash)): password = .hash(hash)
            case ("plain_text_passwd", .text(let text)): password = .plainText(text)
            case ("ssh_authorized_keys", let value): readKeys(value)
            case ("name", _), ("groups", _), ("shell", _), ("lock_passwd", _), ("sudo", _): break
            default: ignored.add(key: field.key)
            }
        }
    }

    private mutating func readKeys(_ value: YAMLValue) {
        for element in value.elements {
            // Imager doesn't quote keys before 2.0.8, so one whose comment has ": " parses as a mapping.
            guard let text = element.text ?? element.fields?.first?.key else {
                if element != .null { ignored.add("an SSH key that isn't text") }
                continue
            }
            sshKeys += text.split(whereSeparator: \.isNewline).map(String.init)
        }
    }
}
