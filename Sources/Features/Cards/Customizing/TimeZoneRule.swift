internal import Settings

/// A time zone as its current POSIX TZ rule, such as `CET-1CEST,M3.5.0,M10.5.0/3`, so that the card needs no tzdata.
struct TimeZoneRule: Hashable, Sendable {
    /// The IANA name, such as `Europe/Berlin`.
    let name: String
    let rule: String

    /// The location of this computer's time zone database.
    static let defaultDirectory = "/usr/share/zoneinfo"

    /// Looks up the zone in this computer's time zone database.
    init(name: String, directory: String = defaultDirectory) throws(FileEditError) {
        let parts = name.split(separator: "/", omittingEmptySubsequences: false)
        let isValidName = parts.allSatisfy { part in
            !part.isEmpty
                && part.utf8.allSatisfy { byte in
                    byte < 0x80
                        && (Character(UnicodeScalar(byte)).isLetter || (0x30...0x39).contains(byte)
                            || [0x2B, 0x2D, 0x5F].contains(byte))
                }
        }
        // A region such as Europe is a directory, and is rejected like an unknown zone.
        let bytes = isValidName ? try? CardAccess.contents(of: "\(directory)/\(name)") : nil
        guard let bytes, let rule = Self.parseRule(in: bytes) else {
            throw FileEditError(
                "this computer doesn't know the time zone \(TOMLNode.quoted(name)). Use a name such as Europe/Berlin; "
                    + "`timedatectl list-timezones` lists them (from the package tzdata).")
        }
        self.name = name
        self.rule = rule
    }

    /// The environment file that sets TZ for the daemon (systemd.exec(5), EnvironmentFile=).
    var text: String { "# \(name), as `bramble image customize` wrote it.\nTZ=\(rule)\n" }

    /// The TZ string in the footer of a TZif file (RFC 9636 §3.3); nil if there is none.
    private static func parseRule(in bytes: [UInt8]) -> String? {
        let newline = UInt8(ascii: "\n")
        guard bytes.starts(with: "TZif".utf8), bytes.last == newline,
            let start = bytes.dropLast().lastIndex(of: newline)
        else { return nil }
        let rule = bytes[(start + 1)...].dropLast()
        guard !rule.isEmpty, rule.allSatisfy({ (0x21...0x7E).contains($0) }) else { return nil }
        return String(decoding: rule, as: UTF8.self)
    }
}
