import LinuxPlatform
import Testing

@testable import Cards
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

struct WiFiNetworkTests {
    @Test(
        "the key is the one that IEEE 802.11 derives (annex J.4.2), and the pass phrase is not kept",
        arguments: [
            ("password", "IEEE", "f42c6fc52df0ebef9ebb4b90b38a5f902e83fe1b135a70e23aed762e9710a12e"),
            ("ThisIsAPassword", "ThisIsASSID", "0dc0d6eb90555ed6419756b9a15ec3e3209b63df707dd508d14581f8982721af"),
            (
                "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "ZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZ",
                "becb93866bb8c3832cb777c2f559807c8c59afcb6eae734885001300a981cc62"
            ),
        ])
    func derives(passphrase: String, name: String, key: String) throws {
        let text = try WiFiNetwork(ssid: name, passphrase: passphrase, country: "de").text
        #expect(text.contains("\tssid=\"\(name)\"\n\tscan_ssid=1\n\tpsk=\(key)\n") && text.contains("\ncountry=DE\n"))
        #expect(!text.contains(passphrase))
        let again = try WiFiNetwork(ssid: name, passphrase: key.uppercased(), country: "DE").text
        #expect(again == text)
    }

    @Test(
        "a name that quotes can't hold is written in hexadecimal, and breaks out of no line",
        arguments: [
            ("Müller", "4dc3bc6c6c6572"), ("a\"b", "612262"), ("a\nnetwork={", "610a6e6574776f726b3d7b"),
            ("a\\b", "615c62"), ("\u{1B}[2J", "1b5b324a"),
        ])
    func hexadecimal(name: String, digits: String) throws {
        let text = try WiFiNetwork(ssid: name, passphrase: "12345678", country: "DE").text
        #expect(text.contains("\tssid=\(digits)\n"))
        #expect(text.split(separator: "\n").count == 7 && !text.contains("\u{1B}"))
    }

    @Test(
        "what no network has is refused, and the pass phrase is not repeated",
        arguments: [
            ("", "12345678", "DE", "1 to 32 bytes"), (String(repeating: "a", count: 33), "12345678", "DE", "33"),
            ("Home", "secret7", "DE", "8 to 63"), ("Home", String(repeating: "secret", count: 11), "DE", "66"),
            ("Home", "secret\nsecret", "DE", "one line"), ("Home", "12345678", "UK", "GB"),
            ("Home", "12345678", "Germany", "two letters"), ("Home", "12345678", "", "two letters"),
            ("Home", "12345678", "XX", "two letters"),
        ])
    func refuses(name: String, passphrase: String, country: String, words: String) {
        let refusal = #expect(throws: FileEditError.self) {
            try WiFiNetwork(ssid: name, passphrase: passphrase, country: country)
        }
        #expect(refusal?.description.contains(words) == true && refusal?.description.contains("secret") == false)
    }
}

struct AuthorizedKeysTests {
    static let ed25519 =
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGnj2cVzGCh3zPNwWRyV3qOArOOmUrF6DpQN1DGnGaCM anna@laptop"
    static let ecdsa =
        "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0+P0A="

    @Test(
        "keys are taken as they stand, each once, without comments and blanks",
        arguments: [
            (ed25519, [ed25519]), ("# mine\n\n  \(ed25519)\r\n\(ecdsa)\n\(ed25519)\n", [ed25519, ecdsa]),
            ("from=\"10.0.0.0/8, a\" \(ed25519)\n", ["from=\"10.0.0.0/8, a\" \(ed25519)"]),
            (
                "command=\"echo \\\"a b\\\" c\" \(ed25519)\n", ["command=\"echo \\\"a b\\\" c\" \(ed25519)"]
            ),
        ])
    func takes(text: String, lines: [String]) throws {
        var keys = AuthorizedKeys()
        try keys.add(text, file: "f")
        #expect(keys.lines == lines && keys.text == lines.map { $0 + "\n" }.joined())
        try keys.add(text, file: "f")
        #expect(keys.lines == lines)
    }

    @Test(
        "what is no public key is refused with its line",
        arguments: [
            ("-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl\n-----END OPENSSH PRIVATE KEY-----\n", "private key"),
            ("PuTTY-User-Key-File-3: ssh-ed25519\n", "private key"), ("", "no public SSH key"),
            ("# none\n", "no public"),
            (String(ed25519.dropLast(20)), "f:1:"), ("\(ed25519)\nhello\n", "f:2:"), ("ssh-ed25519\n", "f:1:"),
            (ed25519.replacing("ssh-ed25519 ", with: "ssh-rsa "), "f:1:"), ("ssh-dss AAAAB3NzaC1kc3M=\n", "f:1:"),
            ("---- BEGIN SSH2 PUBLIC KEY ----\nAAAA\n", "f:1:"),
        ])
    func refuses(text: String, words: String) {
        var keys = AuthorizedKeys()
        let refusal = #expect(throws: FileEditError.self) { try keys.add(text, file: "f") }
        #expect(refusal?.description.contains(words) == true)
    }
}

struct PartitionTableTests {
    /// The first sector of a card: a FAT partition of 100 sectors at sector 2048, and another behind it.
    static var sector: [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 512)
        bytes.replaceSubrange(440..<444, with: [0x42, 0x4D, 0x52, 0x42])
        bytes.replaceSubrange(450..<462, with: [0x0C, 0, 0, 0, 0, 8, 0, 0, 100, 0, 0, 0])
        bytes.replaceSubrange(466..<478, with: [0x83, 0, 0, 0, 100, 8, 0, 0, 50, 0, 0, 0])
        bytes.replaceSubrange(510..<512, with: [0x55, 0xAA])
        return bytes
    }

    @Test("the first partition is found")
    func finds() throws {
        #expect(try PartitionTable.firstPartitionOffset(in: Self.sector, diskSize: 2198 * 512, file: "f") == 1 << 20)
    }

    @Test(
        "a disk that is none of ours, or is cut, is refused with the reason",
        arguments: [
            (0, UInt8(0), 2197 * 512, "is incomplete"), (510, 0, 1 << 21, "isn't a card image"),
            (440, 0, 1 << 21, "not Bramble's"), (450, 0x83, 1 << 21, "isn't FAT"),
        ])
    func refuses(offset: Int, byte: UInt8, length: UInt64, words: String) {
        var bytes = Self.sector
        bytes[offset] = byte
        let refusal = #expect(throws: FileEditError.self) {
            try PartitionTable.firstPartitionOffset(in: bytes, diskSize: length, file: "f")
        }
        #expect(refusal?.description.contains(words) == true)
    }

    @Test(
        "a packed image is answered with the command that unpacks it; a short file is none",
        arguments: [
            ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0, 1], "xz --decompress --keep b"), ([0x1F, 0x8B, 8], "gunzip --keep b"),
            ([0x50, 0x4B, 3, 4, 20], "unzip b"), ([1, 2, 3], "isn't a card image"),
        ] as [([UInt8], String)])
    func packed(bytes: [UInt8], words: String) {
        let refusal = #expect(throws: FileEditError.self) {
            try PartitionTable.firstPartitionOffset(in: bytes, diskSize: 7, file: "b")
        }
        #expect(refusal?.description.contains(words) == true)
    }

    @Test("whoever names a partition is told to name the card", arguments: [54, 82])
    func partition(offset: Int) {
        var bytes = [UInt8](repeating: 0, count: 512)
        bytes.replaceSubrange(510..<512, with: [0x55, 0xAA])
        bytes.replaceSubrange(offset..<(offset + 3), with: "FAT".utf8)
        let refusal = #expect(throws: FileEditError.self) {
            try PartitionTable.firstPartitionOffset(in: bytes, diskSize: 1 << 21, file: "/dev/sdb1")
        }
        #expect(refusal?.description.contains("the whole card") == true)
    }
}

struct TimeZoneRuleTests {
    @Test(
        "the rule is the zone's own for today",
        arguments: [
            ("Europe/Berlin", "CET-1CEST,M3.5.0,M10.5.0/3"), ("Asia/Tehran", "<+0330>-3:30"), ("UTC", "UTC0"),
            ("America/New_York", "EST5EDT,M3.2.0,M11.1.0"),
        ])
    func rules(name: String, rule: String) throws {
        #expect(try TimeZoneRule(name: name).text == "# \(name), as `bramble image customize` wrote it.\nTZ=\(rule)\n")
    }

    @Test(
        "a file that is no zone, or has no rule, is none",
        arguments: ["TZif2\n\n", "TZif", "TZif\nA B\n", "x\nUTC0\n", ""])
    func refuses(text: String) throws {
        let directory = try TemporaryFolder()
        try TestFiles.write(text, to: directory.file("Zone"))
        #expect(throws: FileEditError.self) { try TimeZoneRule(name: "Zone", directory: directory.path) }
        try TestFiles.write("TZif2\n<-03>3\n", to: directory.file("Zone"))
        #expect(try TimeZoneRule(name: "Zone", directory: directory.path).rule == "<-03>3")
    }
}
