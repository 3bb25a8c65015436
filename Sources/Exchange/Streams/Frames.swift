internal import NIOCore
internal import Publishing
internal import Releases
internal import Wire

/// What two nodes say to each other on a stream.
///
/// Both begin with a greeting of four bytes, the one who connected first. After it come frames: a kind (1 byte), the count of the
/// bytes that follow (4), and those. The one who connected asks; each question has its answers before the next one is read. A
/// question of an unknown kind is answered with ``ResponseKind/unsupported``, so that a newer node can go on in another way.
enum Frames {
    /// "BRX" and the version.
    static let preamble = Array("BRX".utf8) + [1]
    static let headerBytes = 5
    /// No question is longer.
    static let maxRequestBytes = 64 << 10
    /// Nobody says more of visitors.
    static let maxVisitsBytes = 1 << 20

    enum RequestKind: UInt8 {
        /// The manifest of a release: ``ManifestRequest``.
        case manifest = 1
        /// Pieces of objects: ``ChunkRequest``.
        case chunks = 2
        /// What visitors did on the other node in the last day; nothing follows.
        case visits = 16
    }

    enum ResponseKind: UInt8 {
        case unsupported = 0
        /// The text of a manifest.
        case manifest = 1
        /// The ID of a release that both have (32), and the ``ManifestDelta`` to it.
        case difference = 2
        /// The place of a piece in the question (2), and its bytes. Pieces come in any order.
        case chunk = 3
        /// What was asked for is not here; for a piece, its place in the question (2).
        case absent = 4
        /// What visitors did, as JSON.
        case visits = 16
    }

    static func header(_ kind: UInt8, count: Int) -> [UInt8] {
        var writer = ByteWriter(capacity: headerBytes)
        writer.writeInteger(kind)
        writer.writeInteger(UInt32(count))
        return writer.bytes
    }
}

/// Asks for the manifest of a release. The one who asks has the manifests of `known`, the most similar ones first.
struct ManifestRequest: Equatable {
    static let maxKnown = 16

    var release: ReleaseID
    var known: [ReleaseID]

    var bytes: [UInt8] { release.bytes + known.prefix(Self.maxKnown).flatMap(\.bytes) }

    init(release: ReleaseID, known: [ReleaseID]) {
        self.release = release
        self.known = known
    }

    init(_ bytes: [UInt8]) throws {
        guard bytes.count % 32 == 0, bytes.count <= 32 * (Self.maxKnown + 1) else { throw DecodeError.badValue }
        let releases = stride(from: 0, to: bytes.count, by: 32).compactMap {
            ReleaseID(bytes: Array(bytes[$0..<($0 + 32)]))
        }
        guard let release = releases.first else { throw DecodeError.truncated }
        self.init(release: release, known: Array(releases.dropFirst()))
    }
}

/// Asks for pieces of objects, and says how long to wait for those that the other node is about to get itself.
struct ChunkRequest: Equatable {
    static let maxChunks = 512
    static let waitLimitMilliseconds = 5000

    var maxWaitMilliseconds: UInt16
    var chunks: [FetchChunk]

    init(maxWaitMilliseconds: UInt16, chunks: [FetchChunk]) {
        self.maxWaitMilliseconds = maxWaitMilliseconds
        self.chunks = chunks
    }

    var bytes: [UInt8] {
        var writer = ByteWriter(capacity: 2 + 52 * chunks.count)
        writer.writeInteger(maxWaitMilliseconds)
        for chunk in chunks {
            writer.writeBytes(chunk.object.bytes)
            writer.writeInteger(chunk.size)
            writer.writeInteger(chunk.offset)
            writer.writeInteger(chunk.count)
        }
        return writer.bytes
    }

    init(_ bytes: [UInt8]) throws {
        var reader = ByteReader(bytes)
        maxWaitMilliseconds = min(try reader.readInteger(), UInt16(Self.waitLimitMilliseconds))
        chunks = []
        while reader.readableBytes > 0 {
            guard let object = ObjectID(bytes: Array(try reader.readBytes(32))), chunks.count < Self.maxChunks else {
                throw DecodeError.badValue
            }
            let chunk = FetchChunk(
                object: object, size: try reader.readInteger(), offset: try reader.readInteger(),
                count: try reader.readInteger())
            guard chunk.offset <= chunk.size, UInt64(chunk.count) <= chunk.size - chunk.offset else {
                throw DecodeError.badValue
            }
            chunks.append(chunk)
        }
    }
}
