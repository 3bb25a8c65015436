import Glibc
import LinuxPlatform
import Testing
import Wire

@testable import Cards
@testable import OperatorTools
@testable import TestSupport

/// What is there already, and what becomes of it.
extension CustomizeTests {
    private static let parts = ["--remove", "key", "--remove", "wifi", "--remove", "ssh-keys", "--remove", "time-zone"]

    @Test("what was put on is taken off again, and then nothing is left to take off", arguments: [false, true])
    func removal(isFolder: Bool) throws {
        let image = try isFolder ? nil : image()
        if isFolder { try TestFiles.write(try CardImage.settings(), to: directory.file("bramble.toml")) }
        let target = image?.path ?? directory.path
        #expect(try customize(target, everything).status == 0)
        let result = try customize(target, Self.parts + ["--address", "auto"])
        #expect(result.status == 0 && result.output.contains("Nobody can log in"), "\(result)")
        let names = try image?.names() ?? TestFiles.list(directory.path)
        #expect(!names.contains { ["wpa_supplicant.conf", "authorized_keys", "time-zone.env"].contains($0) })
        let text = try image?.read("bramble.toml") ?? TestFiles.read(directory.file("bramble.toml"))
        let shipped = try CardImage.settings().split(separator: "\n")
        #expect(text.split(separator: "\n").filter { $0 != "addresses = [\"auto\"]" } == shipped)
        let again = try customize(target, Self.parts)
        #expect(again.status == 0 && again.output.contains("needed no change"), "\(again)")
    }

    @Test("a network that somebody has written by hand is replaced only by who says so")
    func handWritten() throws {
        let own = "network={\n}\n"
        try TestFiles.write("", to: directory.file("bramble.toml"))
        try TestFiles.write(own, to: directory.file("wpa_supplicant.conf"))
        let refused = try customize(directory.path, everything)
        #expect(refused.status == 1 && refused.errors.contains("--remove wifi"), "\(refused)")
        #expect(try TestFiles.read(directory.file("wpa_supplicant.conf")) == own)
        #expect(try TestFiles.read(directory.file("bramble.toml")) == "")
        let done = try customize(directory.path, everything + ["--remove", "wifi"])
        #expect(done.status == 0 && !done.output.contains("wpa_supplicant.conf: removed"), "\(done)")
        let ours = try TestFiles.read(directory.file("wpa_supplicant.conf"))
        #expect(ours.contains("Home"))
        try TestFiles.write(ours + own, to: directory.file("wpa_supplicant.conf"))
        #expect(try customize(directory.path, everything).status == 1)
    }

    @Test("a key that is none, and nobody's interval but the Wi-Fi's, is taken off")
    func brokenKey() throws {
        let text = "[cluster]\nkey = \"bramble-key-broken\"\n[floating]\ninterval = \"200ms\"\n"
        try TestFiles.write(text, to: directory.file("bramble.toml"))
        let result = try customize(directory.path, Self.parts)
        #expect(result.status == 0 && result.output.contains("removed the cluster key"), "\(result)")
        #expect(try TestFiles.read(directory.file("bramble.toml")) == "[cluster]\n[floating]\ninterval = \"200ms\"\n")
    }

    @Test(
        "a secret is taken off, whatever else is wrong with the settings; and the interval that a person has chosen stays",
        arguments: ["[http]\nport = 0\n", "[cluster\n", "[floating]\ninterval = \"200ms\" # mine\n"])
    func removalBesideMistakes(settings: String) throws {
        try TestFiles.write("", to: directory.file("bramble.toml"))
        #expect(try customize(directory.path, everything).status == 0)
        try TestFiles.write(settings, to: directory.file("bramble.toml"))
        let result = try customize(directory.path, ["--remove", "wifi"])
        #expect(result.status == 0 && result.output.contains("wpa_supplicant.conf: removed"), "\(result)")
        #expect(!TestFiles.list(directory.path).contains("wpa_supplicant.conf"))
        #expect(try TestFiles.read(directory.file("bramble.toml")) == settings)
    }

    @Test("the interval that an earlier version wrote for Wi-Fi is taken off with the Wi-Fi")
    func oldWiFiInterval() throws {
        try TestFiles.write("[floating]\ninterval = \"200ms\"\n", to: directory.file("bramble.toml"))
        #expect(try customize(directory.path, everything).status == 0)
        #expect(try customize(directory.path, ["--remove", "wifi"]).output.contains("removed interval"))
        #expect(try !TestFiles.read(directory.file("bramble.toml")).contains("interval"))
    }

    @Test("a file that is hidden on the card is seen")
    func hidden() throws {
        let image = try image()
        #expect(try customize(image.path, everything).status == 0)
        let hidden = try Command.run(
            ["-i", directory.file("link") + "@@1M", "+h", "::wpa_supplicant.conf"], program: "/usr/bin/mattrib")
        #expect(hidden.status == 0, "\(hidden)")
        #expect(try customize(image.path, ["--remove", "wifi"]).output.contains("wpa_supplicant.conf: removed"))
        #expect(try image.read("wpa_supplicant.conf") == nil)
    }

    @Test("a mistake that was there before is told with its line, and one in what was named without any")
    func lines() throws {
        try TestFiles.write("# mine\n[lights]\nquiet = \"22-7\"\n", to: directory.file("bramble.toml"))
        let result = try customize(directory.path, ["--key", "new", "--address", "192.168.1.300"])
        #expect(result.status == 1 && result.errors.contains("bramble.toml:3: [lights] quiet"), "\(result)")
        #expect(result.errors.contains("bramble.toml: [floating] addresses"), "\(result)")
        #expect(result.errors.contains("Nothing was changed."))
        let other = try customize(directory.path, ["--ssh-key", directory.file("id.pub")])
        #expect(other.status == 0 && other.output.contains("bramble.toml:3: [lights] quiet"), "\(other)")
    }

    @Test("while one writes, another is refused", arguments: [false, true])
    func twoAtOnce(isFolder: Bool) throws {
        let image = try isFolder ? nil : image()
        if isFolder { try TestFiles.write("", to: directory.file("bramble.toml")) }
        let target = image?.path ?? directory.path
        let holder = try #require(
            try isFolder ? MountedBootPartition(target) : UnmountedBootPartition(target) as any BootPartition)
        let refused = try customize(target, everything)
        #expect(refused.status == 1 && refused.errors.contains("Wait until it has finished"), "\(refused)")
        withExtendedLifetime(holder) {}
    }
}
