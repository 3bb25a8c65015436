internal import NIOCore
internal import Publishing
internal import Releases
internal import Wire

/// The wire format of the exchange protocol.
///
/// Both sides start with a four-byte preamble, the client first. Frames follow: a kind (1 byte), a payload length (4
/// bytes) and the payload. The client sends requests, and the server responds fully to each before it reads the next.
/// An unknown request gets ``ResponseKind/unsupported``, so that a newer node can fall back.
enum Frames {
    /// "BRX" and the version.
    static let preamble = Array("BRX".utf8) + [1]
    static let headerBytes = 5
    /// The maximum payload of a request.
    static let maxRequestBytes = 64 << 10
    /// The maximum payload of a response with visit statistics.
    static let maxVisitsBytes = 1 << 20

    enum RequestKind: UInt8 {
        /// The manifest of a release: ``ManifestRequest``.
        case manifest = 1
        /// Chunks of objects: ``ChunkRequest``.
        case chunks = 2
        /// The peer's visit statistics for the last day. The request has no payload.
        case visits = 16
        /// A request for the peer's daemon, as JSON.
        case control = 17
        /// A request for a service of ``PeerStreams``: the service's name with a length byte, and its input.
        case stream = 18
    }

    enum ResponseKind: UInt8 {
        case unsupported = 0
        /// An encoded manifest.
        case manifest = 1
        /// The ID of a release that both nodes have (32 bytes), and the `ManifestDelta` from it.
        case delta = 2
        /// The chunk's index in the request (2 bytes), and its bytes. Chunks come in any order.
        case chunk = 3
        /// The peer lacks the manifest or chunk. For a chunk, the payload is its index in the request (2 bytes).
        case absent = 4
        /// Visit statistics, as JSON.
        case visits = 16
        /// The daemon's reply, as JSON.
        case control = 17
        /// The next bytes of a stream.
        case streamData = 18
        /// The end of a stream, with its trailer.
        case streamEnd = 19
    }

    static func header(_ kind: UInt8, count: Int) -> [UInt8] {
        var writer = ByteWriter(capacity: headerBytes)
        writer.writeInteger(kind)
        writer.writeInteger(UInt32(count))
        return writer.bytes
    }
}

/// A request for a release's manifest. The client has the manifests of `known`, most similar first.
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

/// A request for chunks, with how long the server may wait for those that it is still fetching itself.
struct ChunkRequest: Equatable {
    static let maxChunks = 512
    /// The cap that the server applies to `maxWaitMilliseconds`.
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
