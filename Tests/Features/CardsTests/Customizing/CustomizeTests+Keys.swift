import LinuxPlatform
import Testing
import Wire

@testable import Settings
@testable import TestSupport

/// The cluster's keys, those that are there and those that are named.
extension CustomizeTests {
    @Test("older keys of a file stay behind the newest, and --remove key makes room for a new one")
    func olderKeys() throws {
        try TestFiles.write("", to: directory.file("bramble.toml"))
        let (new, old) = (ClusterKey.generate(), ClusterKey.generate())
        // The other form of a key that nodes take.
        let digits = old.bytes.map(\.hexadecimal).joined()
        try TestFiles.write(
            "keys = [\"\(new.text.uppercased())\", # \(ClusterKey.generate().text)\n \"\(digits)\"]\n",
            to: directory.file("both"))
        func keys() throws -> [ClusterKey] {
            let text = try TestFiles.read(directory.file("bramble.toml"))
            let reading = Configuration.parse(text, file: "f", hostName: "pi")
            return reading.configuration?.cluster.sealingKeys?.keys ?? []
        }
        for _ in 0..<2 {
            let result = try customize(directory.path, ["--key-file", directory.file("both")])
            #expect(result.status == 0 && result.output.contains("1 older key still accepted"), "\(result)")
            #expect(try keys() == [new, old])
        }
        #expect(try customize(directory.path, ["--key", "new"]).status == 0)
        #expect(try keys() == [new, old])
        #expect(try customize(directory.path, ["--key", "new", "--remove", "key"]).status == 0)
        let replaced = try keys()
        #expect(replaced.count == 1 && replaced != [new])
    }

    @Test("cards that have what is an older key now are no other cluster, and those that have none of them are")
    func formerKey() throws {
        try TestFiles.write("", to: directory.file("bramble.toml"))
        let (old, new) = (ClusterKey.generate(), ClusterKey.generate())
        for (text, isOther) in [(old.text, false), ("\(new.text)\n\(old.text)\n", false), (old.text, true)] {
            try TestFiles.write(text, to: directory.file("key"))
            let result = try customize(directory.path, ["--key-file", directory.file("key")])
            #expect(result.status == 0 && result.output.contains("another cluster") == isOther, "\(result)")
        }
    }

    @Test("what `bramble key new` says is taken, and a file without a key is told from one that is no such file")
    func otherTexts() throws {
        try TestFiles.write("", to: directory.file("bramble.toml"))
        let said = try Command.run(["key", "new"]).output
        for (text, words) in [
            (said, nil), ("# nothing\n", "key show"), ("[site]\n", "key show"),
            ("--BEGIN--\nb3Blbg==\n", "this isn't a cluster key:"),
        ] as [(String, String?)] {
            try TestFiles.write(text, to: directory.file("key"))
            let result = try customize(directory.path, ["--key-file", directory.file("key")])
            #expect(result.status == (words == nil ? 0 : 1) && result.errors.contains(words ?? ""), "\(result)")
        }
        #expect(try said.contains(TestFiles.read(directory.file("bramble.toml")).split(separator: "\"")[1]))
    }

    @Test("a key that has a typing mistake is not lost to a new one", arguments: [true, false])
    func mistyped(isOnCard: Bool) throws {
        let settings = "[cluster]\nkey = \"\(ClusterKey.generate().text.dropLast())\"\n"
        try TestFiles.write(isOnCard ? settings : "", to: directory.file("bramble.toml"))
        try TestFiles.write(settings, to: directory.file("other.toml"))
        let words = isOnCard ? ["--key", "new"] : ["--key-file", directory.file("other.toml")]
        let result = try customize(directory.path, words)
        #expect(result.status == 1 && result.errors.contains(":2: [cluster] key: "), "\(result)")
        #expect(result.errors.contains("cut short") && result.errors.contains("--remove key") == isOnCard, "\(result)")
        #expect(try TestFiles.read(directory.file("bramble.toml")) == (isOnCard ? settings : ""))
    }
}
