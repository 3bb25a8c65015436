import ControlAPI
@testable import Cards
import Testing

@Suite("Imager's user-data")
struct UserDataTests {
    private static let key =
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIOX87HoYLpa/mHyUdH0UvsiSiJTUlCQlGD8V2kYGeZi bea@laptop"
    private static let yescrypt = "$y$jB5$Qm3kTz8vLw1xNc5r$qG/RvKY6QcR291G4Q/W53Qg5iAzP1MjtQBbqF6X7E91"
    private static let sha256 = "$5$h7Rk2pXw9c$oOxUaIeMmNdID9aAwqn/O3rzwBNGr5D8jNkja2kZwH6"

    @Test("every version's form is read", arguments: [("1.9", sha256), ("2.0.8", yescrypt), ("2.0.11", yescrypt)])
    func forms(version: String, hash: String) throws {
        let text = Fixture.text("\(version)/user-data")
        let data = try UserData(parsing: text)
        #expect(data.hostName == "orchard" && data.timeZone == "Europe/Lisbon")
        #expect(data.password == .hash(hash) && CryptHash.isSupported(hash))
        #expect(data.sshKeys == [Self.key])
        #expect(data.ignored.names == ["keyboard", "the user name (SSH logs in as root)"])
        for variant in Fixture.resaved(text) { #expect(try UserData(parsing: variant) == data) }
    }

    @Test("any setting can be missing", arguments: ["", "#cloud-config\n", "hostname:\nusers: []\nuser: ~\n"])
    func empty(text: String) throws {
        let data = try UserData(parsing: text)
        #expect(data.hostName == nil && data.password == nil && data.sshKeys.isEmpty && data.ignored.names.isEmpty)
    }

    @Test(
        "a host name is text, even if YAML would read it as something else",
        arguments: [("no", "no"), ("007", "007"), ("1e3", "1e3"), ("Orchard.local", "orchard"), ("'null'", "null")])
    func hostNames(written: String, name: String) throws {
        #expect(try UserData(parsing: "hostname: \(written)").hostName == name)
    }

    @Test(
        "a host name that is no label is reported",
        arguments: ["my pi", "pi_1", "-pi", "pi-", "küche", ".local", "[a]", String(repeating: "a", count: 64)])
    func badHostNames(written: String) throws {
        let data = try UserData(parsing: "hostname: \(written)")
        #expect(data.hostName == nil && data.ignored.names.count == 1)
    }

    @Test("only the first user counts, and keys at the top level")
    func users() throws {
        let data = try UserData(
            parsing: """
                ssh_authorized_keys: one
                users:
                - default
                - plain_text_passwd: 00123456
                  ssh_authorized_keys: ["two\\nthree", "four: comment", five: comment]
                - {name: other, passwd: x, ssh_authorized_keys: [six]}
                """)
        #expect(data.password == .plainText("00123456"))
        #expect(data.sshKeys == ["one", "two", "three", "four: comment", "five"])
        #expect(data.ignored.names == ["all users but the first"])
    }

    @Test("what is ignored is named, without its value")
    func ignored() throws {
        let text = "ssh_pwauth: yes\npackages: [vim]\nruncmd: [secret]\nrpi: {i2c: true}\n\"a secret\": 1\n[a]: 2"
        #expect(
            try UserData(parsing: text).ignored.names == [
                "SSH login with a password", "packages", "runcmd", "rpi", "a setting with an unusual name",
            ])
        let many = try UserData(parsing: (1...100).map { "key\($0): 1\n" }.joined()).ignored.names
        #expect(many.count == IgnoredSettings.maxCount && many.last == "and more")
    }

    @Test(
        "only complete hashes of a bounded cost can be the dashboard's password",
        arguments: [
            ("$y$j9T$salt$", 43, true), ("$y$jAT$salt$", 43, true), ("$5$rounds=100000$salt$", 43, true),
            ("$6$salt$", 86, true), ("$y$jBT$salt$", 43, false), ("$y$jzz$salt$", 43, false),
            ("$y$j9T/.$salt$", 43, false), ("$y$j..$salt$", 43, false), ("$y$salt$", 43, false),
            ("$5$rounds=100001$salt$", 43, false), ("$5$rounds=05000$salt$", 43, false), ("$5$salt$", 42, false),
            ("$5$$", 43, false), ("$5$sa lt$", 43, false), ("$6$salt$", 43, false), ("$1$salt$", 22, false),
            ("!$5$salt$", 43, false), ("", 13, false), ("", 0, false),
        ])
    func hashes(prefix: String, length: Int, isSupported: Bool) {
        #expect(CryptHash.isSupported(prefix + String(repeating: "A", count: length)) == isSupported)
    }
}
