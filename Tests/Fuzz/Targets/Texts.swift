import Membership
import NodeCore
import Wire

@testable import ControlAPI
@testable import Settings
@testable import Releases

extension FuzzTarget {
    /// A release's file list must have a canonical encoding, and no path may escape the site.
    static let manifest = FuzzTarget("manifest", maxLength: 4000) {
        let paths = ["index.html", "css/site.css", "a b/é\n.txt", "back\\slash", "\u{202E}evil"]
        let entries = paths.map { path in
            Manifest.Entry(path: path, object: ObjectID(hashing: Array(path.utf8)), size: UInt64(path.utf8.count))
        }
        return [[], [entries[0]], entries].compactMap { try? Manifest(entries: $0).encoded }
    } check: { bytes throws(Violation) in
        let manifest: Manifest
        do throws(ManifestError) {
            manifest = try Manifest(decoding: bytes)
        } catch {
            try require(error.line >= 1, "an error in line \(error.line)")
            return try require(error.line <= bytes.count { $0 == 10 } + 2, "an error in a line that is not there")
        }
        try require(manifest.encoded == bytes, "a manifest has another encoding than it was read from")
        try require((try? Manifest(entries: manifest.entries)) == manifest, "its entries are no manifest")
        for entry in manifest.entries {
            try require(entry.path.utf8.count <= Manifest.maximumPathBytes, "a path too long")
            let names = entry.path.split(separator: "/", omittingEmptySubsequences: false)
            try require(names.allSatisfy { !["", ".", ".."].contains($0) }, "a path that leads away: \(entry.path)")
        }
    }

    private static let fullConfiguration = """
        # a whole configuration
        [cluster]
        key = "\(TestNodes.key.text)"
        port = 7373
        peers = ["192.0.2.7", "[2001:db8::7]:7373"]
        interfaces = ["eth0"]
        unicast_only = false
        [node]
        name = "pi"
        data = '/var/lib/bramble'
        control = "/run/bramble/control.sock"
        [floating]
        mode = "sealed"
        addresses = ["192.0.2.250", "2001:db8::250"]
        interval = "10ms"
        priority = 100
        preempt = true
        preempt_delay = "3s"
        router_id = 51
        checksum = "message"
        track_interfaces = ["wlan0"]
        [hooks]
        on_leader = ["/bin/true", "a\\u00e9"]
        deadline = "10s"
        [http]
        port = 0x50
        addresses = ["::1"]
        drain_timeout = "1m"
        [lights]
        output = "off"
        quiet = "22:00-07:00"
        quiet_shows_trouble = true
        [log]
        level = "debug"

        """

    /// A `bramble.toml`. Its error messages must have valid line numbers, and neither control characters nor the key.
    static let configuration = FuzzTarget("configuration", maxLength: 4000) {
        let others = [
            "[other.'quoted'.\"x\"]\na.b = { c = [1.5e3, 0x1F, -inf, nan, 1_000], e = { } }\nn = [ [1, 2], [\"a\"] ]\n",
            "long = \"\"\"\\u00e9 one \\\n  two\"\"\"\nraw = '''it's'''\n[[array.of.tables]]\n",
            "[floating]\naddress = \"auto\"\n", "a = 1979-05-27T07:32:00Z\n", "",
        ]
        return ([fullConfiguration] + others).map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        // Invalid UTF-8 is rejected before parsing.
        guard let text = String(validating: bytes, as: UTF8.self) else { return }
        let loadResult = Configuration.parse(text, file: "f", hostName: "pi")
        let hasErrors = loadResult.problems.contains { $0.severity == .error }
        try require(hasErrors == (loadResult.configuration == nil), "errors and a configuration, or neither")
        let lines = bytes.count { $0 == UInt8(ascii: "\n") } + 1
        for problem in loadResult.problems {
            let message = problem.description
            try require((1...lines).contains(problem.line ?? 1), "line \(problem.line ?? 0) of \(lines): \(message)")
            try require(
                !message.unicodeScalars.contains { $0.value < 32 || $0.value == 127 }, "a terminal obeys \(message)")
            try require(!message.contains(TestNodes.key.text), "a secret is told")
        }
        guard let changed = try? KeyInsertion.insert(TestNodes.key, into: text, file: "f") else { return }
        let again = Configuration.parse(changed, file: "f", hostName: "pi")
        try require(again.partial?.cluster.sealingKeys?.newest == TestNodes.key, "a key that was put in is not there")
    }

    /// Small text formats from state files, user input and HTML pages. The first byte selects the format.
    static let texts = FuzzTarget("texts", maxLength: 500) {
        let identity = LANIdentity(of: TestNodes.key)
        let digits = identity.seed.map(\.hexadecimal).joined()
        let lease = "version 3\nidentity \(digits)\n"
        let texts: [(UInt8, String)] = [
            (0, "\(TestNodes.session(1).node) 192.0.2.7:7373 pi one"),
            (0, "\(TestNodes.session(1).node) [fe80::1]:7373"),
            (1, lease), (1, lease + "address 10.77.0.200\nserver 10.77.0.1\nrouter 10.77.0.1\nhardware 020000000001\n"),
            (2, TestNodes.key.text), (2, String(repeating: "0a", count: 32)),
            (3, "192.0.2.7:80"), (3, "[2001:db8::7]:7373"), (3, "2001:db8::7"), (4, "\(TestNodes.session(1).node)"),
            (5, "floor 1\nkey 2 \(TestNodes.key.text)\ndropped 1 0a1b2c3d 8928-18cb-a8d6-ddd1\n"),
            (6, "<!doctype html><SCRIPT Type=\"module\" src='/src/main.ts'></script>"),
            (6, "<!-- <script src=a.js> --><link data-trunk rel=rust>\n<p>1 < 2"),
            (6, "<a\thref=\"é\" =x b=\"><!-- <i>"),
        ]
        return texts.map { kind, text in [kind] + Array(text.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes.dropFirst(), as: UTF8.self)
        switch bytes.first {
        case 0:
            guard let peer = KnownPeer(line: text) else { return }
            try require(!peer.line.contains { $0.isNewline }, "a line that is two")
            let again = try require(KnownPeer(line: peer.line), "a peer cannot be read again: \(peer.line)")
            try require(again.id == peer.id && again.lastAddress == peer.lastAddress, "a peer changes on the way")
            try require(KnownPeer(line: again.line) == again, "a peer changes at each reading")
        case 1:
            guard let record = LeaseRecord(text: text) else { return }
            try require(LeaseRecord(text: record.text) == record, "a lease changes on the way")
            try require(!record.isLive, "a memory is taken for a server's word")
        case 2:
            guard let key = try? ClusterKey(text) else { return }
            try require((try? ClusterKey(key.text)) == key, "a key changes on the way")
        case 3:
            guard let address = SocketAddress(text, defaultPort: 7373) else { return }
            try require(SocketAddress("\(address)", defaultPort: 1) == address, "an address changes on the way")
        case 5:
            guard let ring = KeyRing(text: text) else { return }
            try require(KeyRing(text: ring.text) == ring, "keys change on the way")
            try require(ring.entries.count <= KeyRing.maxKeys, "more keys than there may be")
        case 6: try checkHTMLTags(in: text)
        default:
            guard let node = NodeID(text) else { return }
            try require(NodeID("\(node)") == node, "a node ID changes on the way")
        }
    }

    private static func checkHTMLTags(in html: String) throws(Violation) {
        let tags = HTMLTag.all(in: html)
        for link in PageLink.all(in: html).links {
            try require(link.path.hasPrefix("/") && !link.path.contains("/../"), "a link isn't resolved: \(link.path)")
        }
        if Array(html.utf8).firstRange(of: Array("-->".utf8)) == nil {
            let names = HTMLTag.all(in: "<!-- \(html) --><p>").map(\.name)
            try require(names == ["p"], "a comment doesn't hide exactly its own tags: \(names)")
        }
        // Outside ASCII, a combining character can merge with a delimiter that is written next to it.
        guard html.utf8.allSatisfy({ $0 < 0x80 }) else { return }
        let prefixed = HTMLTag.all(in: "<A Href='x'>" + html)
        try require(
            prefixed.first?.name == "a" && prefixed.first?.attributes == ["href": "x"], "the first tag is misread")
        try require(prefixed.count == tags.count + 1, "a tag changes how the rest is read")
        for tag in tags where !tag.attributes.values.contains(where: { $0.contains("\"") }) {
            let attributes: [String] = tag.attributes.map { " \($0.key)=\"\($0.value)\"" }
            let written = "<\(tag.name)\(attributes.sorted().joined())>"
            let again = HTMLTag.all(in: written)
            try require(
                again.count == 1 && again[0].name == tag.name && again[0].attributes == tag.attributes,
                "a tag changes when it is written and parsed again: \(written)")
        }
    }
}
