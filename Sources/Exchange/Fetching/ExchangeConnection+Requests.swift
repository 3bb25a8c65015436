internal import NIOCore
internal import Publishing
internal import Releases
internal import Wire

// What one node asks another.
extension Connection {
    /// Asks for the manifest of a release; nil if the other node does not have it. `known` are releases whose manifests are in
    /// the store.
    mutating func manifest(
        of release: ReleaseID, known: [ReleaseID], store: ObjectStore
    ) async throws -> Manifest? {
        try await ask(.manifest, ManifestQuestion(release: release, known: known).bytes)
        let (kind, count) = try await answer()
        guard count <= Manifest.maximumEncodedBytes + 32 else { throw StreamError.malformed }
        let text = try await stream.read(count)
        let manifest: Manifest? =
            switch kind {
            case .absent: nil
            case .manifest: try await Threads.onDisk { try? Manifest(decoding: text.elements) }
            case .difference: try await Threads.onDisk { Self.apply(text.elements, known: known, store: store) }
            case .notUnderstood, .piece, .visits: throw StreamError.malformed
            }
        guard kind == .absent || manifest?.id == release else { throw StreamError.malformed }
        return manifest
    }

    private static func apply(_ answer: [UInt8], known: [ReleaseID], store: ObjectStore) -> Manifest? {
        guard let old = ReleaseID(bytes: Array(answer.prefix(32))), known.contains(old) else { return nil }
        let difference = ManifestDifference(bytes: Array(answer.dropFirst(32)))
        return (try? store.manifestToCompare(old)).flatMap(difference.applied)
    }

    /// Asks for pieces. After that, ``nextPiece(of:)`` has to be called once for each of them.
    func ask(for pieces: [FetchPiece], patience: TimeAmount) async throws {
        let milliseconds = UInt16(clamping: patience.nanoseconds / 1_000_000)
        try await ask(.pieces, PiecesQuestion(patienceMilliseconds: milliseconds, pieces: pieces).bytes)
    }

    /// The next answer: the place of a piece among those that were asked for, and whether its bytes follow. Then all of them
    /// must be read.
    mutating func nextPiece(of pieces: [FetchPiece]) async throws -> (place: Int, isHere: Bool) {
        let (kind, count) = try await answer()
        guard count >= 2, kind == .piece || kind == .absent else { throw StreamError.malformed }
        var head = try await stream.read(2)
        let place = Int(head.readInteger() ?? UInt16.max)
        guard place < pieces.count, count - 2 == (kind == .piece ? Int(pieces[place].count) : 0) else {
            throw StreamError.malformed
        }
        return (place, kind == .piece)
    }

    /// Asks for what visitors did there.
    mutating func visits() async throws -> [UInt8] {
        try await ask(.visits, [])
        let (kind, count) = try await answer()
        guard kind == .visits, count <= Frames.longestVisits else { throw StreamError.malformed }
        return try await stream.read(count).elements
    }

    private func ask(_ kind: Frames.Question, _ question: [UInt8]) async throws {
        let frame = ByteBuffer(bytes: Frames.header(kind.rawValue, count: question.count) + question)
        try await stream.closingWhenCancelled(stream.write(frame))
    }

    private mutating func answer() async throws -> (Frames.Answer, count: Int) {
        var header = try await stream.read(Frames.headerBytes)
        guard let kind = header.readInteger().flatMap({ Frames.Answer(rawValue: $0) }),
            let count = header.readInteger(as: UInt32.self)
        else { throw StreamError.malformed }
        return (kind, Int(count))
    }
}
