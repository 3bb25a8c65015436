import ClusterState
import Wire

@testable import Archives
@testable import ControlAPI
@testable import Exchange
@testable import Publishing
@testable import Releases

extension FuzzTarget {
    private static let release = PublishedRelease(
        Edition(number: 0, publisher: TestNodes.session(1).node, release: ReleaseID(Digest256(hashing: [1]))), time: 1,
        files: 2, bytes: 3, origin: "folder public on oak")

    /// The stamp of a change that follows another author's.
    static let sampleOrder = HybridClock(TestNodes.session(2).node)
        .stamp(after: [CausalStamp(HybridTime(milliseconds: 5, author: 3))])

    /// The replication state of a node with one peer, after it has published a release and a draft.
    private static func makePublisher() -> (replication: SiteReplication, actions: [SiteReplication.Action]) {
        var replication = SiteReplication(TestNodes.session(1), keyFingerprints: [7], persisted: nil, active: nil)
        let other = SiteMember(TestNodes.session(2), isAlive: true)
        var actions = replication.update(members: [other], leader: nil, at: .zero)
        actions += replication.setStoredReleases([release.edition.release], at: .zero)
        actions += replication.setLocalSite(LocalSite(release, isPackaged: false), at: .zero)
        actions += replication.publish(release, at: .zero).actions
        actions += replication.addDraft(release, key: DraftKey(7), at: .zero).actions
        return (replication, actions)
    }

    /// Creates two tokens, revokes one, and publishes and removes a hosted site.
    private static func addStampedRecords(to replication: inout SiteReplication) -> [SiteReplication.Action] {
        var hosted = release.renumbered(1, by: TestNodes.session(2).node, stamp: sampleOrder)
        hosted.site = HostName("blog.example.org")
        let tokens = [UInt8(1), 2].compactMap { UploadToken(name: "t\($0)", time: 1, digest: Array($0..<$0 + 32)) }
        let actions = replication.updateRecords(at: .zero) { replica in
            for token in tokens { _ = replica.add(token) }
            _ = replica.revokeToken(named: "t1")
            if let record = ReleaseList.record(of: hosted) { _ = replica.insert(record) }
        }
        return actions + (hosted.site.flatMap { replication.removeSite(of: $0, at: .zero) } ?? [])
    }

    /// The messages that the publisher sends and the state files that it persists, for use as seeds.
    private static func publisherOutput() -> (messages: [[UInt8]], files: [[UInt8]]) {
        var (messages, files): ([[UInt8]], [[UInt8]]) = ([], [])
        var (replication, actions) = makePublisher()
        actions += addStampedRecords(to: &replication)
        for action in actions {
            switch action {
            case .send(let bytes, _): messages.append(bytes)
            case .persist(let bytes, _): files.append(bytes)
            default: break
            }
        }
        return (messages, files)
    }

    /// A replication message about releases or shared records must survive a round trip.
    static let siteMessage = FuzzTarget("site-message", maxLength: 1200) {
        publisherOutput().messages
    } check: { bytes throws(Violation) in
        guard let message = try? SiteMessage(decoding: bytes[...]) else { return }
        try require((try? SiteMessage(decoding: message.encoded[...])) == message, "a message changes on the way")
    }

    /// The body of the persisted replication state. The check adds the header line and a valid checksum.
    static let keptSite = FuzzTarget("kept-site", maxLength: 2000) {
        publisherOutput().files.map { Array($0.dropFirst("bramble-shared 1\n".utf8.count).dropLast(8)) }
    } check: { bytes throws(Violation) in
        var writer = ByteWriter()
        writer.writeBytes("bramble-shared 1\n".utf8)
        writer.writeBytes(bytes)
        writer.writeInteger(Checksum64.of(writer.bytes))
        guard let state = PersistedSiteState(decoding: writer.bytes) else { return }
        try require(PersistedSiteState(decoding: state.encoded) == state, "what is kept changes on the disk")
        let replication = SiteReplication(
            TestNodes.session(1), keyFingerprints: [state.keyFingerprint], persisted: writer.bytes,
            active: release.edition.release)
        try require(PersistedSiteState(decoding: replication.encodedState) != nil, "a node can't read what it has kept")
    }

    /// The replication state machine. Each opcode receives a message, advances the clock, publishes, or completes an
    /// I/O operation.
    static let siteReplication = FuzzTarget("site-agreement", maxLength: 4000) {
        var steps: [UInt8] = []
        for message in publisherOutput().messages {
            steps.append(0)
            steps += InputReader.lengthPrefixed(message)
            steps += [1, 20]
        }
        let commands: [UInt8] = [2, 1, 200, 3, 4, 5]
        return [steps, commands + steps]
    } check: { bytes throws(Violation) in
        var (replication, _) = makePublisher()
        var (input, now) = (InputReader(bytes), Instant.zero)
        while !input.isEmpty {
            switch input.readNumber(below: 6) {
            case 0: _ = try? replication.receive(input.readLengthPrefixed()[...], from: TestNodes.session(2), at: now)
            case 1:
                now = now.advanced(by: .milliseconds(100 * Int(input.readByte())))
                _ = replication.deadlineReached(at: now)
            case 2: _ = replication.publish(release, at: now)
            case 3:
                if let target = replication.target { _ = replication.fetchCompleted(target.edition.release, at: now) }
            case 4: _ = replication.persistCompleted(replication.stateWrites.requestedSequence, at: now)
            default: if let target = replication.target { _ = replication.activationCompleted(target.edition, at: now) }
            }
        }
        try require(
            replication.releaseList.releases.count <= ReleaseList.maxReleases + ReleaseList.maxUnnumbered,
            "\(replication.releaseList.releases.count) releases are on the list")
        try require(PersistedSiteState(decoding: replication.encodedState) != nil, "a node can't read what it has kept")
        try require(replication.report.releases == replication.releaseList.releases, "people see another list")
    }

    /// The requests and manifest deltas of a release transfer. The first byte selects the kind.
    static let exchange = FuzzTarget("exchange", maxLength: 2000) {
        let chunk = FetchChunk(object: ObjectID(hashing: [1]), size: 10, offset: 2, count: 8)
        let manifest = ManifestRequest(release: release.edition.release, known: [release.edition.release])
        let delta = ManifestDelta(from: oldSite, to: newSite)
        let chunkRequest = ChunkRequest(maxWaitMilliseconds: 7, chunks: [chunk, chunk])
        return prefixedWithKind([[manifest.bytes], [chunkRequest.bytes], [delta.bytes]])
    } check: { bytes throws(Violation) in
        let rest = Array(bytes.dropFirst())
        switch bytes.first {
        case 0:
            guard let request = try? ManifestRequest(rest) else { return }
            try require((try? ManifestRequest(request.bytes)) == request, "a question changes on the way")
        case 1:
            guard let request = try? ChunkRequest(rest) else { return }
            try require((try? ChunkRequest(request.bytes)) == request, "a question changes on the way")
            for chunk in request.chunks {
                try require(chunk.offset + UInt64(chunk.count) <= chunk.size, "a piece too long")
            }
        default:
            guard let manifest = ManifestDelta(bytes: rest).applied(to: oldSite) else { return }
            let again = ManifestDelta(from: oldSite, to: manifest)
            try require(again.applied(to: oldSite) == manifest, "a difference leads elsewhere")
        }
    }

    /// Flattens groups of inputs, prefixing each input with its group's index.
    private static func prefixedWithKind(_ inputs: [[[UInt8]]]) -> [[UInt8]] {
        inputs.enumerated().flatMap { kind, inputs in inputs.map { [UInt8(kind)] + $0 } }
    }

    private static func makeManifest(_ paths: [String]) -> Manifest {
        let entries = paths.map { Manifest.Entry(path: $0, object: ObjectID(hashing: Array($0.utf8)), size: 1) }
        // Fall back to an empty manifest, whose initializer can't fail.
        return (try? Manifest(entries: entries)) ?? Manifest(Manifest.Entries(text: [], lineOffsets: []))
    }

    private static let oldSite = makeManifest(["404.html", "about.html", "index.html"])
    private static let newSite = makeManifest(["about.html", "index.html", "new.html"])

    /// The lines of a folder upload or a release comparison, and the paths in archives. The first byte selects the
    /// kind.
    static let sitePaths = FuzzTarget("site-paths", maxLength: 500) {
        let object = ObjectID(hashing: [1])
        let folder: [FolderUploadLine] = [
            .file(path: "a\nb\\c"), .skipped(SkippedFile(path: "x", reason: .special)), .restart, .end,
        ]
        let comparison: [ComparisonLine] = [.file(path: "a", before: object, new: nil), .failed("no"), .end]
        let names = ["./public/index.html", "/etc/passwd", "a/../../b", "__MACOSX/x"]
        let texts: [[String]] = [folder.compactMap { try? $0.text }, comparison.map(\.text), names]
        return prefixedWithKind(texts.map { $0.map { Array($0.utf8) } })
    } check: { bytes throws(Violation) in
        let rest = Array(bytes.dropFirst())
        let text = String(decoding: rest, as: UTF8.self)
        switch bytes.first {
        case 0:
            guard let line = FolderUploadLine(text) else { return }
            let again = try require(try? line.text, "a line cannot be written")
            try require(
                !again.utf8.contains(10) && FolderUploadLine(again) == line, "a line changes on the way: \(text)")
        case 1:
            guard let line = ComparisonLine(text) else { return }
            try require(!line.text.utf8.contains(10) && ComparisonLine(line.text) == line, "a line changes: \(text)")
        default:
            guard case .sitePath(let path) = EntryPath(rest) else { return }
            let names = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            try require(
                names.allSatisfy { !$0.isEmpty && !$0.elementsEqual("..".utf8) && !$0.elementsEqual(".".utf8) },
                "a place that leads away")
            try require(EntryPath(path) == .sitePath(path), "a place that is another")
        }
    }
}
