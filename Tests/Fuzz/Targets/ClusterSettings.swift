import Wire

@testable import ClusterState

/// The cluster's settings: their messages, their shared state and their file.
extension FuzzTarget {
    /// A store with a protection, an undone change and an offer.
    private static var sampleSettings: SettingsStore {
        let values = [SettingKey(["http", "port"]): "81", SettingKey(["protect", "/private"]): "{}"]
        var store = SettingsStore(.upgrade, values: values, baseline: FileBaseline(values, protectionHash: 7))
        let stamp = ChangeStamp(number: 1, nonce: 2, source: .command, author: "n1", time: 3)
        store.shared.write(
            values.sorted { $0.key < $1.key }.map { SettingEdit($0.key, to: $0.value) }, stamp: stamp,
            clock: HybridClock(TestNodes.session(1).node))
        store.shared.undo(2, because: "n2: port 81 can't be used")
        return store
    }

    /// A replica that gets a sequence of messages from one peer, 30 ms apart.
    static let settingsMessage = FuzzTarget("settings-message", maxLength: 4000) {
        let blob = Blob(sampleSettings.shared.encoded)
        let status = SettingsStatus(
            receiver: TestNodes.session(1).salt, revision: 1, digest: blob.digest, objection: "no")
        let messages =
            [.status(status, sequence: 1, ack: 0, wantsAck: true), .request(Blob.emptySettings.digest, first: 0)]
            + blob.chunks(from: 0)
        return [messages.flatMap { InputReader.lengthPrefixed($0.encoded) }]
    } check: { bytes throws(Violation) in
        var replica = SettingsReplica(
            TestNodes.session(1), name: "n1", store: SettingsStore(), keyFingerprints: [1], discoveryEndsAt: .zero,
            at: .zero)
        replica.setMembers([SettingsMember(TestNodes.session(2))], at: .zero)
        var (input, now) = (InputReader(bytes), Instant.zero)
        while !input.isEmpty {
            let payload = input.readLengthPrefixed()[...]
            if let message = try? SettingsMessage(decoding: payload) {
                try require(
                    (try? SettingsMessage(decoding: message.encoded[...])) == message, "encoding changes a message")
            }
            now = now.advanced(by: .milliseconds(30))
            try? replica.receive(payload, from: TestNodes.session(2), at: now)
            for case .daemon(.commit(_, let generation)) in replica.reconcile(at: now) {
                replica.commitCompleted(generation)
            }
            try require(replica.nextDeadline.map { $0 > now } ?? true, "the next deadline has passed")
        }
    }

    static let sharedSettings = FuzzTarget("shared-settings", maxLength: 4000) {
        var concurrent = SharedSettings()
        concurrent.write(
            [SettingEdit(SettingKey(["http", "port"]), to: "82")],
            stamp: ChangeStamp(number: 1, nonce: 1, source: .command, author: "n2", time: 4),
            clock: HybridClock(legacyNumber: 1, seconds: 4))
        return [SharedSettings().encoded, sampleSettings.shared.encoded, concurrent.encoded]
    } check: { bytes throws(Violation) in
        guard let state = try? SharedSettings(decoding: bytes) else { return }
        try require((try? SharedSettings(decoding: state.encoded)) == state, "encoding changes the state")
        var merged = sampleSettings.shared
        merged.merge(state)
        merged.correctUndos()
        try require(merged.history.count <= SharedSettings.maxHistoryCount, "the history is too long")
        var again = merged
        again.correctUndos()
        try require(again == merged, "correcting undos doesn't end")
    }

    /// The input's lines are the values of one path's keys: this node's, the opened releases, and another node's.
    static let closedPages = FuzzTarget("closed-pages", maxLength: 1000) {
        ["\"0 1 2\"\n\"7 2\"\n\"0 ffffffffffffffff\"", "\"0 x -1 10000000000000000 3\"\n\"\""].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        var values = SettingValues()
        for (name, line) in zip(["n1", "opened", "n2"], bytes.split(separator: 10, omittingEmptySubsequences: false)) {
            values[SettingKey(SettingKey.closedPagesPrefix + ["/a", name])] = String(decoding: line, as: UTF8.self)
        }
        func closed(in values: SettingValues) -> Set<UInt64> { Set(ClosedPages(values).pathsByRelease.keys) }
        let (pages, before) = (ClosedPages(values), closed(in: values))
        let restoring = ClosedPages([:]).edits(restoring: pages, releases: before, into: [])
        try require(closed(in: SettingValues().applying(restoring)) == before, "a restore changes what is closed")
        let closing = pages.edits(closing: [9], at: "/a", by: "n1", listed: before)
        try require(closed(in: values.applying(closing)).isSuperset(of: before), "closing a release opens another one")
        guard let release = before.min() else { return }
        let after = closed(in: values.applying([pages.edit(opening: "/a", in: release)]))
        try require(after == before.subtracting([release]), "opening doesn't affect exactly one release")
    }

    /// The input is a file without its checksum, which a fuzzer would never get right.
    static let storedSettings = FuzzTarget("stored-settings", maxLength: 4000) {
        [SettingsStore(), sampleSettings].map { Array($0.encoded.dropLast(8)) }
    } check: { bytes throws(Violation) in
        var writer = ByteWriter()
        writer.writeBytes(bytes)
        writer.writeInteger(Checksum64.of(bytes))
        guard let store = try? SettingsStore(decoding: writer.bytes) else { return }
        try require((try? SettingsStore(decoding: store.encoded)) == store, "encoding changes the store")
        try require(store.orderedValues.count == store.values.count, "ordering loses a value")
    }
}
