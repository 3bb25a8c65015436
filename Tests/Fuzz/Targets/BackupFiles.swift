import ClusterState
import Releases
import Wire

@testable import Backups

/// Targets for a backup's tar, its `age` header, and the recovery key.
extension FuzzTarget {
    /// Raw bytes, for the tar's headers.
    static let backupTar = FuzzTarget("backup-tar", maxLength: 16 << 10) {
        [BackupFuzzing.tar(of: BackupFuzzing.seed)]
    } check: { bytes throws(Violation) in
        try BackupFuzzing.check(bytes)
    }

    /// Names and contents, which get valid headers and a matching end marker, so that they reach the deeper checks.
    static let backupEntries = FuzzTarget("backup-entries", maxLength: 8 << 10) {
        [BackupFuzzing.seed]
    } check: { bytes throws(Violation) in
        try BackupFuzzing.check(BackupFuzzing.tar(of: bytes))
    }

    /// Only a file with the first line of `age` gets to that program.
    static let ageHeader = FuzzTarget("age-header", maxLength: 512) {
        [Array("age-encryption.org/v1\n-> X25519 abc\ndef\n--- ghi\npayload".utf8)]
    } check: { bytes throws(Violation) in
        var envelope = AgeEnvelope()
        let half = bytes.count / 2
        guard (try? envelope.check(bytes[..<half])) != nil, (try? envelope.check(bytes[half...])) != nil else { return }
        try require(bytes.count < 22 || AgeEnvelope.isEncrypted(bytes), "another file was accepted")
        _ = envelope.failure(message: "", plainBytes: 0, isAtEnd: true)
    }

    /// An accepted key is one line that `age` can't take for a plugin's.
    static let recoveryKey = FuzzTarget("recovery-key", maxLength: 300) {
        var random = SeededGenerator(seed: 1)
        return [Array(RecoveryKey(using: &random).fileText.utf8)]
    } check: { bytes throws(Violation) in
        guard let key = RecoveryKey(parsing: String(decoding: bytes, as: UTF8.self)) else { return }
        try require(key.secret.wholeMatch(of: /AGE-SECRET-KEY-1[A-Z0-9]{58}/) != nil, "the key has another form")
        try require(RecoveryKey(parsing: key.fileText) == key, "the key's file has another key")
    }
}

private enum BackupFuzzing {
    /// The entries of a valid backup, each as its name and its content.
    static var seed: [UInt8] {
        let (page, node) = (Array("hello".utf8), NodeID(high: 1, low: 2))
        let entries = ["index.html", "é"].map { Manifest.Entry(path: $0, object: ObjectID(hashing: page), size: 5) }
        guard let manifest = try? Manifest(entries: entries) else { return [] }
        let index = """
            {"format":"bramble-backup","version":1,"time":1,"program":"1","node":"oak","nodes":[],"objects":1,\
            "store_bytes":999,"opted_out":[],"missing":[],"sites":[{"current":"\(manifest.id)","releases":[\
            {"id":"\(manifest.id)","number":1,"time":0,"files":2,"bytes":10,"origin":"","draft":false}]}],\
            "states":[{"app":"shop","node":"oak","node_id":"\(node)","bytes":1}]}
            """
        let cluster = """
            {"settings":[{"key":["a","b"],"value":"1"}],"records":[{"name":"token 1","count":1,"node":"\(node)"}]}
            """
        let files: [(String, [UInt8])] = [
            ("index.json", Array(index.utf8)), ("cluster.json", Array(cluster.utf8)),
            ("releases/\(manifest.id)", manifest.encoded), ("site/index.html", page), ("site/é", page),
            ("state/shop/oak-00000000/000000000.part", [1]),
            ("state/shop/oak-00000000/end.json", Array(#"{"changed":false}"#.utf8)),
        ]
        return files.flatMap { InputReader.lengthPrefixed(Array($0.0.utf8)) + InputReader.lengthPrefixed($0.1) }
    }

    static func tar(of bytes: [UInt8]) -> [UInt8] {
        var (input, checksum, tar) = (InputReader(bytes), BackupChecksum(), [UInt8]())
        func add(_ name: String, _ content: [UInt8]) {
            let size = UInt64(content.count)
            tar += TarHeader.encode(name: BackupFormat.root + name, size: size, mode: 0o600, time: 0) + content
            tar += repeatElement(0, count: TarHeader.padding(after: size))
            checksum.update(content[...])
            _ = checksum.endEntry(BackupFormat.root + name)
        }
        while !input.isEmpty {
            add(String(decoding: input.readLengthPrefixed(), as: UTF8.self), input.readLengthPrefixed())
        }
        add(BackupFormat.endName, (try? BackupFormat.encode(checksum.end)) ?? [])
        return tar + TarHeader.endOfArchive
    }

    /// An accepted backup has every release of its index with all objects, which match their hashes and the room check.
    static func check(_ tar: [UInt8]) throws(Violation) {
        var reader = BackupReader()
        let half = tar.count / 2
        guard let first = try? reader.read(tar[..<half]), let second = try? reader.read(tar[half...]),
            let summary = try? reader.finish()
        else { return }
        var (objects, data, manifests) = ([ObjectID: Int](), [UInt8](), [Manifest]())
        var (announced, endedStates) = (nil as ObjectID?, 0)
        for event in first + second {
            switch event {
            case .release(let manifest): manifests.append(manifest)
            case .object(let id, _): (announced, data) = (id, [])
            case .data(let bytes): data += bytes
            case .objectEnd:
                try require(announced == ObjectID(hashing: data), "an object has another hash")
                objects[ObjectID(hashing: data)] = data.count
            case .appStateEnd: endedStates += 1
            case .index, .cluster, .releaseEnd, .appState: break
            }
        }
        let index = summary.index
        try require(manifests.map(\.id).sorted() == index.releaseIDs.sorted(), "the releases aren't those of the index")
        for entry in manifests.flatMap(\.entries) {
            try require(objects[entry.object].map { UInt64($0) } == entry.size, "a release lacks an object")
        }
        try require(objects.values.reduce(0, +) <= index.storeBytes, "it needs more room than its index says")
        try require(endedStates == index.states.count, "a state folder has no end")
        try require(!index.states.contains { $0.app.contains("/") || $0.app.contains(".") }, "an app's name is a path")
    }
}
