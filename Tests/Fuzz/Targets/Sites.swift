import ClusterState
import Wire

@testable import Archives
@testable import ControlAPI
@testable import Exchange
@testable import Publishing
@testable import Releases

extension FuzzTarget {
    private static let release = PublishedRelease(
        Edition(number: 0, publisher: Parties.session(1).node, release: ReleaseID(Digest256(hashing: [1]))), time: 1,
        files: 2, bytes: 3, origin: "folder public on oak")

    /// A node that knows another one, and has published.
    private static func publisher() -> (agreement: SiteReplication, actions: [SiteReplication.Action]) {
        var agreement = SiteReplication(Parties.session(1), keyFingerprints: [7], persisted: nil, active: nil)
        let other = SiteMember(Parties.session(2), isAlive: true)
        var actions = agreement.update(members: [other], leader: nil, at: .zero)
        actions += agreement.setStoredReleases([release.edition.release], at: .zero)
        actions += agreement.setLocalSite(LocalSite(release, isPackaged: false), at: .zero)
        actions += agreement.publish(release, at: .zero).actions
        actions += agreement.addDraft(release, key: DraftKey(7), at: .zero).actions
        return (agreement, actions)
    }

    /// What it says, and what it keeps.
    private static func words() -> (messages: [[UInt8]], files: [[UInt8]]) {
        var (messages, files): ([[UInt8]], [[UInt8]]) = ([], [])
        for action in publisher().actions {
            switch action {
            case .send(let bytes, _): messages.append(bytes)
            case .persist(let bytes, _): files.append(bytes)
            default: break
            }
        }
        return (messages, files)
    }

    /// What nodes say of their sites and of what they share.
    static let siteMessage = FuzzTarget("site-message", longest: 1200) {
        words().messages
    } check: { bytes throws(Finding) in
        guard let message = try? SiteMessage(decoding: bytes[...]) else { return }
        try demand((try? SiteMessage(decoding: message.encoded[...])) == message, "a message changes on the way")
    }

    /// What a node keeps of its site. The first line and the sum are put around it.
    static let keptSite = FuzzTarget("kept-site", longest: 2000) {
        words().files.map { Array($0.dropFirst("bramble-shared 1\n".utf8.count).dropLast(8)) }
    } check: { bytes throws(Finding) in
        var writer = ByteWriter()
        writer.writeBytes("bramble-shared 1\n".utf8)
        writer.writeBytes(bytes)
        writer.writeInteger(Checksum64.of(writer.bytes))
        guard let kept = PersistedSiteState(decoding: writer.bytes) else { return }
        try demand(PersistedSiteState(decoding: kept.encoded) == kept, "what is kept changes on the disk")
        let agreement = SiteReplication(
            Parties.session(1), keyFingerprints: [kept.keyFingerprint], persisted: writer.bytes,
            active: release.edition.release)
        try demand(PersistedSiteState(decoding: agreement.encodedState) != nil, "a node can't read what it has kept")
    }

    /// A node hears others, time passes, and people publish: each step is a byte, and for a message its bytes.
    static let siteAgreement = FuzzTarget("site-agreement", longest: 4000) {
        var script: [UInt8] = []
        for message in words().messages {
            script.append(0)
            script += Script.piece(message)
            script += [1, 20]
        }
        let people: [UInt8] = [2, 1, 200, 3, 4, 5]
        return [script, people + script]
    } check: { bytes throws(Finding) in
        var (agreement, _) = publisher()
        var (script, now) = (Script(bytes), Instant.zero)
        while !script.isEmpty {
            switch script.number(below: 6) {
            case 0: _ = try? agreement.receive(script.piece()[...], from: Parties.session(2), at: now)
            case 1:
                now = now.advanced(by: .milliseconds(100 * Int(script.byte())))
                _ = agreement.deadlineReached(at: now)
            case 2: _ = agreement.publish(release, at: now)
            case 3: if let goal = agreement.target { _ = agreement.fetchCompleted(goal.edition.release, at: now) }
            case 4: _ = agreement.persistCompleted(agreement.persistence.requestedSequence, at: now)
            default: if let goal = agreement.target { _ = agreement.activationCompleted(goal.edition, at: now) }
            }
        }
        try demand(
            agreement.releaseList.releases.count <= ReleaseList.maxReleases + ReleaseList.maxUnnumbered,
            "\(agreement.releaseList.releases.count) releases are on the list")
        try demand(PersistedSiteState(decoding: agreement.encodedState) != nil, "a node can't read what it has kept")
        try demand(agreement.report.releases == agreement.releaseList.releases, "people see another list")
    }

    /// What nodes ask each other for releases, and the answers: one kind for each value of the first byte.
    static let exchange = FuzzTarget("exchange", longest: 2000) {
        let piece = FetchChunk(object: ObjectID(hashing: [1]), size: 10, offset: 2, count: 8)
        let manifest = ManifestRequest(release: release.edition.release, known: [release.edition.release])
        let difference = ManifestDelta(from: oldSite, to: newSite)
        let pieces = ChunkRequest(maxWaitMilliseconds: 7, chunks: [piece, piece])
        return kinds([[manifest.bytes], [pieces.bytes], [difference.bytes]])
    } check: { bytes throws(Finding) in
        let rest = Array(bytes.dropFirst())
        switch bytes.first {
        case 0:
            guard let question = try? ManifestRequest(rest) else { return }
            try demand((try? ManifestRequest(question.bytes)) == question, "a question changes on the way")
        case 1:
            guard let question = try? ChunkRequest(rest) else { return }
            try demand((try? ChunkRequest(question.bytes)) == question, "a question changes on the way")
            for piece in question.chunks {
                try demand(piece.offset + UInt64(piece.count) <= piece.size, "a piece too long")
            }
        default:
            guard let manifest = ManifestDelta(bytes: rest).applied(to: oldSite) else { return }
            let again = ManifestDelta(from: oldSite, to: manifest)
            try demand(again.applied(to: oldSite) == manifest, "a difference leads elsewhere")
        }
    }

    /// Inputs whose first byte says of which kind they are.
    private static func kinds(_ inputs: [[[UInt8]]]) -> [[UInt8]] {
        inputs.enumerated().flatMap { kind, inputs in inputs.map { [UInt8(kind)] + $0 } }
    }

    private static func site(_ paths: [String]) -> Manifest {
        let entries = paths.map { Manifest.Entry(path: $0, object: ObjectID(hashing: Array($0.utf8)), size: 1) }
        // There is one of no files at all.
        return (try? Manifest(entries: entries)) ?? Manifest(Manifest.Entries(text: [], lineOffsets: []))
    }

    private static let oldSite = site(["404.html", "about.html", "index.html"])
    private static let newSite = site(["about.html", "index.html", "new.html"])

    /// What commands say of a site's files, and the names in archives: one kind for each value of the first byte.
    static let sitePaths = FuzzTarget("site-paths", longest: 500) {
        let object = ObjectID(hashing: [1])
        let folder: [FolderUploadLine] = [
            .file(path: "a\nb\\c"), .skipped(SkippedFile(path: "x", reason: .special)), .restart, .end,
        ]
        let comparison: [ComparisonLine] = [.file(path: "a", before: object, new: nil), .failed("no"), .end]
        let names = ["./public/index.html", "/etc/passwd", "a/../../b", "__MACOSX/x"]
        let texts: [[String]] = [folder.compactMap { try? $0.text }, comparison.map(\.text), names]
        return kinds(texts.map { $0.map { Array($0.utf8) } })
    } check: { bytes throws(Finding) in
        let rest = Array(bytes.dropFirst())
        let text = String(decoding: rest, as: UTF8.self)
        switch bytes.first {
        case 0:
            guard let line = FolderUploadLine(text) else { return }
            let again = try demand(try? line.text, "a line cannot be written")
            try demand(
                !again.utf8.contains(10) && FolderUploadLine(again) == line, "a line changes on the way: \(text)")
        case 1:
            guard let line = ComparisonLine(text) else { return }
            try demand(!line.text.utf8.contains(10) && ComparisonLine(line.text) == line, "a line changes: \(text)")
        default:
            guard case .sitePath(let path) = EntryPath(rest) else { return }
            let names = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            try demand(
                names.allSatisfy { !$0.isEmpty && !$0.elementsEqual("..".utf8) && !$0.elementsEqual(".".utf8) },
                "a place that leads away")
            try demand(EntryPath(path) == .sitePath(path), "a place that is another")
        }
    }
}
