import Glibc
import LinuxPlatform
import Testing
import Wire

@testable import ControlAPI
@testable import Cards
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

/// `bramble image customize`, as people run it, on images that the image's own tools have made.
@Suite(.enabled(if: Command.isBuilt && CardImage.isPossible))
struct CustomizeTests {
    let directory: TemporaryFolder
    let everything: [String]
    private static let key = "bramble-key-"

    init() throws {
        directory = try TemporaryFolder()
        try TestFiles.write("correct horse\n", to: directory.file("passphrase"))
        try TestFiles.write(AuthorizedKeysTests.ed25519 + "\n", to: directory.file("id.pub"))
        everything = [
            "--key", "new", "--ssh-key", directory.file("id.pub"), "--wifi", "Home", "--country", "de",
            "--passphrase-file", directory.file("passphrase"), "--address", "192.168.1.250", "--address", "fd00::250",
            "--time-zone", "Europe/Berlin",
        ]
    }

    func customize(_ target: String, _ rest: [String], asUser user: String? = nil) throws -> Command.Result {
        try Command.run(["image", "customize", target] + rest, asUser: user)
    }

    func image(_ settings: String? = nil, filling: Int = 0) throws -> CardImage {
        try CardImage(in: directory, settings: try settings ?? CardImage.settings(), filling: filling)
    }

    /// What a node would read.
    private func configuration(_ text: String?) throws -> Configuration {
        let text = try #require(text)
        return try #require(Configuration.parse(text, file: "bramble.toml", hostName: "pi").configuration)
    }

    @Test("everything is on the image afterwards, a node takes it, and the rest is as it was")
    func everythingOnAnImage() throws {
        let image = try image()
        let before = try image.bytes()
        let result = try customize(image.path, everything)
        #expect(result.status == 0, "\(result.errors)")
        #expect(
            try image.names() == ["authorized_keys", "bramble.toml", "filling", "time-zone.env", "wpa_supplicant.conf"])
        let text = try #require(try image.read("bramble.toml"))
        let configuration = try configuration(text)
        let sealingKeys = try #require(configuration.cluster.sealingKeys)
        #expect(configuration.floating.addresses.map(\.description) == ["192.168.1.250", "fd00::250"])
        #expect(!configuration.floating.usesDHCP && result.output.contains(sealingKeys.newest.fingerprint))
        #expect(configuration.floating.interval == 2)
        let written = ["key = ", "addresses = "]
        let others = text.split(separator: "\n").filter { line in !written.contains { line.hasPrefix($0) } }
        #expect(others == (try CardImage.settings()).split(separator: "\n"))
        #expect(try image.read("authorized_keys") == AuthorizedKeysTests.ed25519 + "\n")
        #expect(try image.read("wpa_supplicant.conf")?.contains("ssid=\"Home\"") == true)
        // Outside of the first partition nothing is touched.
        let (after, end) = (try image.bytes(), 3 << 20)
        #expect(before[..<(1 << 20)] == after[..<(1 << 20)] && before[end...] == after[end...])
        for secret in [sealingKeys.newest.text, "correct horse"] {
            #expect(!(result.output + result.errors).contains(secret))
        }
    }

    @Test("bramble check takes what it wrote")
    func checked() throws {
        try TestFiles.write(try CardImage.settings(), to: directory.file("bramble.toml"))
        #expect(try customize(directory.path, everything).status == 0)
        let result = try Command.run(["check", "--json", "--config", directory.file("bramble.toml")])
        let report = try JSONCoding.decode(CheckReport.self, from: result.output.utf8)
        let configuration = report.findings.filter { $0.subject == "configuration" }
        #expect(!configuration.isEmpty && configuration.allSatisfy { $0.severity == .good }, "\(configuration)")
    }

    @Test("it can be run again: what is named is replaced, and what is not stays", arguments: [false, true])
    func again(isFolder: Bool) throws {
        let image = try isFolder ? nil : image()
        if isFolder { try TestFiles.write(try CardImage.settings(), to: directory.file("bramble.toml")) }
        let target = image?.path ?? directory.path
        func read(_ name: String) throws -> String? {
            try image?.read(name) ?? (isFolder ? TestFiles.read(directory.file(name)) : nil)
        }
        #expect(try customize(target, everything).status == 0)
        let first = try read("bramble.toml")
        let key = try #require(try configuration(first).cluster.sealingKeys?.newest)
        try TestFiles.write(key.text + "\n", to: directory.file("key"))
        #expect(try customize(target, ["--key-file", directory.file("key")]).status == 0)
        #expect(try read("bramble.toml") == first)
        // The whole command again, with another address: the cards that have the key stay one cluster with these.
        let again = try customize(target, ["--address", "auto", "--key", "new"])
        #expect(again.status == 0 && again.output.contains("the fingerprint \(key.fingerprint)\n"))
        #expect(try configuration(try read("bramble.toml")).cluster.sealingKeys?.newest == key)
        try TestFiles.write(KeyCommandSupport.NewKey().text, to: directory.file("key"))
        let changed = try customize(target, ["--key-file", directory.file("key")])
        #expect(changed.status == 0 && changed.output.contains("the old key was \(key.fingerprint);"))
        let second = try configuration(try read("bramble.toml"))
        #expect(second.floating.usesDHCP && second.floating.addresses.isEmpty)
        #expect(second.cluster.sealingKeys?.newest != key)
        #expect(try read("wpa_supplicant.conf")?.contains("country=DE") == true)
        #expect(try read("authorized_keys") == AuthorizedKeysTests.ed25519 + "\n")
        #expect(changed.output.contains("flash them again") != isFolder)
        #expect(changed.output.contains("Eject it before you pull it out") == isFolder)
    }

    @Test("what a person loses by it is told")
    func losses() throws {
        let others = "# mine\n\(AuthorizedKeysTests.ecdsa)\nhello\n"
        let options = "no-pty \(AuthorizedKeysTests.ed25519) b\n"
        for (name, text) in [
            ("bramble.toml", ""), ("authorized_keys", others + options),
        ] {
            try TestFiles.write(text, to: directory.file(name))
        }
        let first = try customize(directory.path, everything).output
        #expect(first.contains("2 other keys were removed"), "\(first)")
        let second = try customize(directory.path, everything).output
        #expect(!second.contains("removed"), "\(second)")
    }

    @Test("a secret may come through a pipe, however late", arguments: ["-", "/dev/stdin"])
    func pipe(file: String) throws {
        try TestFiles.write("", to: directory.file("bramble.toml"))
        let text = KeyCommandSupport.NewKey().text
        let script =
            "(sleep 0.2; echo \(text)) | exec '\(Command.path)' image customize '\(directory.path)' --key-file \(file)"
        let result = try Command.run(["-c", script], program: "/bin/sh")
        #expect(result.status == 0, "\(result)")
        #expect(
            try configuration(TestFiles.read(directory.file("bramble.toml"))).cluster.sealingKeys?.newest.text == text)
    }

    @Test("a pass phrase that an editor of Windows has saved is the one that was typed")
    func byteOrderMark() throws {
        try TestFiles.write("\u{FEFF}correct horse\r\n", to: directory.file("marked"))
        #expect(try InputFile.readSingleLine(directory.file("marked")) == "correct horse")
    }

    @Test("a program is told what was written, without a secret")
    func json() throws {
        let image = try image("[cluster]\nkeys = [\n  \"\(String(repeating: "ab", count: 32))\",\n]\n")
        let key = KeyCommandSupport.NewKey().text
        let result = try customize(image.path, everything.map { $0 == "new" ? key : $0 } + ["--json"])
        let report = try JSONCoding.decode(CardReport.self, from: result.output.utf8)
        let sealingKeys = try #require(try configuration(try image.read("bramble.toml")).cluster.sealingKeys)
        #expect(
            sealingKeys.keys.count == 1 && report.keyFingerprint == sealingKeys.newest.fingerprint
                && report.replacedKeyFingerprint != nil)
        #expect(report.files == ["bramble.toml", "wpa_supplicant.conf", "authorized_keys", "time-zone.env"])
        #expect(report.ssid == "Home" && report.country == "DE" && report.sshKeyCount == 1)
        #expect(report.addresses == ["192.168.1.250", "fd00::250"])
    }

    @Test("an image that holds a secret is its owner's alone, and one on which there was no room for it")
    func mode() throws {
        let image = try image(filling: 2_040_000)
        func mode() -> mode_t {
            var status = stat()
            return stat(image.path, &status) == 0 ? status.st_mode & 0o777 : 0
        }
        chmod(image.path, 0o664)
        #expect(try customize(image.path, ["--address", "auto"]).output.contains("only its owner") == false)
        #expect(mode() == 0o664)
        let lines = (0..<500).map { "from=\"10.0.0.\($0)\" \(AuthorizedKeysTests.ed25519)\n" }.joined()
        try TestFiles.write(lines, to: directory.file("many.pub"))
        let refused = try customize(image.path, ["--key", "new", "--ssh-key", directory.file("many.pub")])
        #expect(refused.status == 1 && refused.errors.contains("only its owner can read it now"))
        #expect(mode() == 0o600)
        chmod(image.path, 0o664)
        #expect(try customize(image.path, ["--key", "new"]).output.contains("only its owner"))
        #expect(mode() == 0o600)
        #expect(try customize(image.path, ["--key", "new"]).output.contains("only its owner") == false)
    }

    @Test("it says which file is to be flashed, and which not", arguments: [true, false])
    func whatToFlash(hasPackedCopy: Bool) throws {
        let image = try image()
        if hasPackedCopy { try TestFiles.write("", to: image.path + ".xz") }
        let result = try customize(image.path, ["--address", "auto"])
        #expect(result.status == 0 && result.output.contains("--nobmap \(image.path) /dev/sdX"), "\(result)")
        #expect(result.output.contains("don't flash that") == hasPackedCopy)
        #expect(rename(image.path, directory.file("my im'age.img")) == 0)
        let odd = try customize(directory.file("my im'age.img"), ["--address", "auto", "--time-zone", "UTC"])
        #expect(odd.output.contains("--nobmap '\(directory.path)/my im'\\''age.img' /dev/sdX"), "\(odd)")
    }

    @Test(
        "the key may be in whatever has one",
        arguments: [
            ("", "\n"), ("#key = \"bramble-key-…\"\nkey = \"", "\"\n"), ("[cluster]\nkeys = [\"", "\"]\n"),
            ("# old: key = x\n\n", ""),
        ])
    func keyFile(before: String, behind: String) throws {
        let key = ClusterKey.generate()
        try TestFiles.write(before + key.text + behind, to: directory.file("key"))
        let image = try image()
        #expect(try customize(image.path, ["--key-file", directory.file("key")]).status == 0)
        #expect(try configuration(try image.read("bramble.toml")).cluster.sealingKeys?.newest == key)
    }

    @Test(
        "one thing that is wrong, and nothing is written",
        arguments: [
            (["--address", "192.168.1.300"], "192.168.1.300"), (["--address", "127.0.0.1"], "loopback"),
            (["--address", "192.168.1.250"], "List each one once"), (["--country", "UK"], "GB"),
            (["--ssh-key", "/dev/null"], "no public SSH key"), (["--ssh-key", "/nowhere"], "/nowhere"),
            (["--key", "bramble-key-x"], "cut short"), (["--wifi", ""], "1 to 32"),
            (["--passphrase-file", "/dev/null"], "must have one line"),
            (["--time-zone", "Europe/Bärlin"], "doesn't know the time zone"),
            (["--time-zone", "../zoneinfo/Europe/Berlin"], "doesn't know the time zone"),
            (["--time-zone", "tzdata.zi"], "doesn't know the time zone"),
            (["--time-zone", "Europe"], "such as Europe/Berlin"),
        ])
    func wrongInput(rest: [String], words: String) throws {
        let image = try image()
        let before = try image.bytes()
        // The later of two wins where only one may be.
        let result = try customize(image.path, everything + rest)
        #expect(result.status == 1 && result.errors.contains(words), "\(result)")
        #expect(try image.bytes() == before)
    }
}
