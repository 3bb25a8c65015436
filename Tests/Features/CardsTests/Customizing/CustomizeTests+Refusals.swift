import Glibc
import LinuxPlatform
import Testing

@testable import TestSupport

/// What can't be done, or fails halfway.
extension CustomizeTests {
    @Test(
        "a configuration that is no good is left alone, and its mistakes are told",
        arguments: ["[cluster\n", "[http]\nport = 0\n"])
    func badSettings(text: String) throws {
        let image = try image(text)
        let before = try image.bytes()
        let result = try customize(image.path, everything)
        #expect(result.status == 1 && result.errors.contains("bramble.toml:"), "\(result)")
        #expect(try image.bytes() == before)
    }

    @Test("an image without room is left as it was, file by file")
    func noRoom() throws {
        let image = try image(filling: 2_074_000 - CardImage.settings().utf8.count)
        let before = (try image.names(), try image.read("bramble.toml"))
        let keys = (0..<2000).map { "from=\"10.0.0.\($0)\" \(AuthorizedKeysTests.ed25519)\n" }.joined()
        try TestFiles.write(
            String(keys.prefix(60_000).split(separator: "\n").dropLast().joined(separator: "\n")),
            to: directory.file("many.pub"))
        let result = try customize(image.path, everything + ["--ssh-key", directory.file("many.pub")])
        #expect(result.status == 1 && result.errors.contains("no room"), "\(result)")
        #expect(try image.names() == before.0 && image.read("bramble.toml") == before.1)
    }

    @Test(
        "an image that may not be written, or has no settings, or is damaged, is refused", .enabled(if: geteuid() == 0))
    func unfit() throws {
        let image = try image("")
        chmod(directory.path, 0o755)
        let forbidden = try customize(image.path, ["--address", "auto"], asUser: "nobody")
        #expect(forbidden.status == 1 && forbidden.errors.contains("Permission denied"), "\(forbidden)")
        #expect(
            try Command.run(["-i", directory.file("link") + "@@1M", "::bramble.toml"], program: "/usr/bin/mdel").status
                == 0)
        let empty = try customize(image.path, ["--address", "auto"])
        #expect(empty.status == 1 && empty.errors.contains("has no bramble.toml"), "\(empty)")
        try overwrite(image.path, at: 1 << 20, count: 512)
        let before = try image.bytes()
        #expect(try customize(image.path, everything).status == 1)
        #expect(try image.bytes() == before)
    }

    @Test("where there is no mtools, it says how to get it, and a folder needs none")
    func withoutMtools() throws {
        let image = try image()
        let words = ["env", "PATH=\(directory.path)", Command.path, "image", "customize"]
        let missing = try Command.run(words.dropFirst() + [image.path, "--address", "auto"], program: "/usr/bin/env")
        #expect(missing.status == 1 && missing.errors.contains("apt install mtools"), "\(missing)")
        let folder = try Command.run(
            words.dropFirst() + [directory.path, "--address", "auto"], program: "/usr/bin/env")
        #expect(folder.status == 0, "\(folder)")
    }

    @Test(
        "a folder that is no card's, or may not be written, is refused and stays as it is", .enabled(if: geteuid() == 0)
    )
    func unfitFolder() throws {
        let other = try customize(directory.path, everything)
        #expect(other.status == 1 && other.errors.contains("has no bramble.toml"))
        try TestFiles.write("", to: directory.file("bramble.toml"))
        for name in ["", "bramble.toml", "id.pub", "passphrase"] {
            chmod(directory.file(name), name == "" ? 0o755 : 0o644)
        }
        let names = TestFiles.list(directory.path)
        let forbidden = try customize(directory.path, everything, asUser: "nobody")
        #expect(forbidden.status == 1 && forbidden.errors.contains("sudo"), "\(forbidden)")
        #expect(TestFiles.list(directory.path) == names)
    }

    @Test("where a file is to be and there is a folder, nothing is changed", arguments: [true, false])
    func folderInTheWay(isFolder: Bool) throws {
        try TestFiles.write("", to: directory.file("bramble.toml"))
        mkdir(directory.file("wpa_supplicant.conf"), 0o755)
        let image = try isFolder ? nil : image("")
        if let image {
            let made = try Command.run(
                ["-i", directory.file("link") + "@@1M", "::authorized_keys"], program: "/usr/bin/mmd")
            #expect(made.status == 0)
            #expect(try image.names() == ["authorized_keys/", "bramble.toml", "filling"])
        }
        let result = try customize(image?.path ?? directory.path, everything)
        #expect(result.status == 1 && result.errors.contains("Nothing was changed"), "\(result)")
        #expect(try image?.read("bramble.toml") ?? TestFiles.read(directory.file("bramble.toml")) == "")
        #expect(try image?.names() ?? [] == (image == nil ? [] : ["authorized_keys/", "bramble.toml", "filling"]))
        #expect(!TestFiles.list(directory.path).contains { $0.contains(".new") })
    }

    /// The programs of mtools, one of which is this script instead.
    private func tools(_ name: String, _ script: String) throws -> String {
        let folder = directory.file("tools")
        mkdir(folder, 0o755)
        for tool in ["mdir", "mcopy", "mdel", "mren"] { symlink("/usr/bin/\(tool)", "\(folder)/\(tool)") }
        unlink("\(folder)/\(name)")
        try TestFiles.write("#!/bin/sh\n\(script)\n", to: "\(folder)/\(name)")
        chmod("\(folder)/\(name)", 0o755)
        return folder
    }

    private func customize(_ target: String, tools: String) throws -> Command.Result {
        mkdir(directory.file("temporary"), 0o700)
        let words = [
            "PATH=\(tools)", "TMPDIR=\(directory.file("temporary"))", Command.path, "image", "customize", target,
        ]
        return try Command.run(words + everything, program: "/usr/bin/env")
    }

    @Test("a card that fails between two files: what is replaced is named, and nothing of the rest is left")
    func halfway() throws {
        let image = try image()
        let before = try image.bytes()
        let script = "case $6 in ::time-zone.env|::auth*) echo broken; exit 1;; esac; exec /usr/bin/mren \"$@\""
        let result = try customize(image.path, tools: tools("mren", script))
        #expect(result.status == 1 && !result.errors.contains("Nothing was changed"), "\(result)")
        #expect(result.errors.contains("Already replaced: bramble.toml, wpa_supplicant.conf."), "\(result)")
        #expect(try image.names() == ["bramble.toml", "filling", "wpa_supplicant.conf"])
        #expect(try before != image.bytes() && TestFiles.list(directory.file("temporary")) == [])
    }

    @Test(
        "who interrupts it comes too late, and what a killed run left goes", arguments: ["INT", "QUIT", "TERM", "HUP"])
    func interrupted(signal: String) throws {
        let image = try image()
        let left = try Command.run(
            ["-i", directory.file("link") + "@@1M", directory.file("passphrase"), "::time-zone.env.new"],
            program: "/usr/bin/mcopy")
        #expect(left.status == 0)
        let script = "kill -\(signal) $PPID; exec /usr/bin/mren \"$@\""
        let result = try customize(image.path, tools: tools("mren", script))
        #expect(result.status == 0 && result.output.contains("is changed"), "\(result)")
        #expect(
            try image.names() == ["authorized_keys", "bramble.toml", "filling", "time-zone.env", "wpa_supplicant.conf"])
        #expect(TestFiles.list(directory.file("temporary")) == [])
    }

    @Test("a program that Ctrl-C has caught before it began is started again")
    func caught() throws {
        let image = try image()
        let mark = directory.file("caught")
        let script = "[ -e '\(mark)' ] || { : >'\(mark)'; kill -INT $$; }; exec /usr/bin/mdir \"$@\""
        let result = try customize(image.path, tools: tools("mdir", script))
        #expect(result.status == 0 && result.output.contains("is changed"), "\(result)")
    }

    @Test("what a killed run left in a folder goes, and other files stay")
    func leftInFolder() throws {
        for name in ["bramble.toml", "authorized_keys.new-77", "authorized_keys.new-mine"] {
            try TestFiles.write("", to: directory.file(name))
        }
        #expect(try customize(directory.path, ["--address", "auto"]).status == 0)
        let names = TestFiles.list(directory.path)
        #expect(!names.contains("authorized_keys.new-77") && names.contains("authorized_keys.new-mine"))
    }

    @Test("a folder that fails between two files, too", .enabled(if: geteuid() == 0))
    func halfwayInFolder() throws {
        for name in ["bramble.toml", "authorized_keys"] { try TestFiles.write("", to: directory.file(name)) }
        // A file that is a place of mounting may be written, and not be replaced.
        let file = directory.file("authorized_keys")
        let script = "mount --bind '\(file)' '\(file)'; exec \"$@\""
        let command = [Command.path, "image", "customize", directory.path]
        let result = try Command.run(
            ["--mount", "sh", "-ec", script, "sh"] + command + everything, program: "/usr/bin/unshare")
        #expect(result.status == 1 && !result.errors.contains("Nothing was changed"), "\(result)")
        #expect(result.errors.contains("Already replaced: bramble.toml, wpa_supplicant.conf."), "\(result)")
        #expect(!TestFiles.list(directory.path).contains { $0.contains(".new") || $0 == "time-zone.env" })
    }

    @Test("without a terminal to ask on, it says how to hand the pass phrase over")
    func asks() throws {
        let image = try image()
        let arguments = ["image", "customize", image.path, "--wifi", "Home", "--country", "DE"]
        let result = try Command.run(["--wait", Command.path] + arguments, program: "/usr/bin/setsid")
        #expect(result.status == 1 && result.errors.contains("--passphrase-file"), "\(result)")
    }

    private func overwrite(_ path: String, at offset: Int, count: Int) throws {
        let number = open(path, O_WRONLY)
        defer { close(number) }
        let bytes = [UInt8](repeating: 0x5A, count: count)
        guard pwrite(number, bytes, count, offset) == count else { throw TestFiles.Failure(call: "write \(path)") }
    }
}
