internal import HomeRecords
public import Releases
public import Wire

/// A byte range of one of a release's objects.
public struct ObjectPiece: Hashable, Sendable {
    /// The position of the object's entry in the manifest. So a request can't name an object outside the release.
    public let position: Int
    /// The offset in the object.
    public let offset: UInt64
    /// The number of bytes.
    public let count: Int

    /// Creates a piece.
    public init(position: Int, offset: UInt64, count: Int) {
        (self.position, self.offset, self.count) = (position, offset, count)
    }
}

/// A message on a link's channel for objects. Each home may send requests, and gets one response for each.
public enum ObjectMessage: Hashable, Sendable {
    /// What a home asks for.
    public enum Request: Hashable, Sendable {
        /// A part of a manifest, or of its delta from `base`.
        case manifest(ReleaseID, base: ReleaseID?, offset: Int)
        /// The bytes of some pieces, concatenated.
        case pieces(ReleaseID, [ObjectPiece])
    }

    /// What a home answers.
    public enum Response: Hashable, Sendable {
        /// The home doesn't have what was asked for, or doesn't share it.
        case unavailable
        /// The requested bytes. `total` is the size of the whole manifest or delta.
        case data([UInt8], total: Int)
    }

    /// A request, with a number that its response repeats.
    case request(UInt32, Request)
    /// The response to a request.
    case response(UInt32, Response)

    /// The maximum number of bytes that one request for pieces asks for.
    public static let maxBatchSize = 128 << 10
    /// The maximum number of pieces in one request.
    public static let maxPieceCount = 256
    /// The size of a part of a manifest.
    public static let manifestPartSize = 512 << 10
    /// The maximum size of a manifest or a delta. A delta has 12 more bytes for each run of new lines.
    public static let maxManifestSize = Manifest.maximumEncodedBytes + 12 * (Manifest.maximumEntries + 1)

    /// The message's bytes.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        func start(_ type: UInt8, _ id: UInt32) {
            writer.writeInteger(type)
            writer.writeInteger(id)
        }
        switch self {
        case .request(let id, .manifest(let release, let base, let offset)):
            start(1, id)
            writer.writeBytes(release.bytes)
            writer.writeOptional(base) { $0.writeBytes($1.bytes) }
            writer.writeInteger(UInt32(offset))
        case .request(let id, .pieces(let release, let pieces)):
            start(2, id)
            writer.writeBytes(release.bytes)
            writer.writeInteger(UInt16(pieces.count))
            for piece in pieces {
                writer.writeInteger(UInt32(piece.position))
                writer.writeInteger(piece.offset)
                writer.writeInteger(UInt32(piece.count))
            }
        case .response(let id, .unavailable): start(3, id)
        case .response(let id, .data(let bytes, let total)):
            start(4, id)
            writer.writeInteger(UInt32(total))
            writer.writeInteger(UInt32(bytes.count))
            return writer.bytes + bytes
        }
        return writer.bytes
    }

    /// Decodes a message; nil if it is of a later version's type.
    public static func decode(_ bytes: [UInt8]) throws(DecodeError) -> ObjectMessage? {
        var reader = ByteReader(bytes)
        let (type, id) = (try reader.readInteger(UInt8.self), try reader.readInteger(UInt32.self))
        switch type {
        case 1:
            let release = try reader.readReleaseID()
            let base = try reader.readOptional { (reader) throws(DecodeError) in try reader.readReleaseID() }
            return .request(id, .manifest(release, base: base, offset: try reader.readSize(max: maxManifestSize)))
        case 2: return .request(id, .pieces(try reader.readReleaseID(), try readPieces(from: &reader)))
        case 3: return .response(id, .unavailable)
        case 4:
            let (total, count) = (try reader.readSize(max: maxManifestSize), try reader.readSize(max: manifestPartSize))
            return .response(id, .data(Array(try reader.readBytes(count)), total: total))
        default: return nil
        }
    }

    private static func readPieces(from reader: inout ByteReader) throws(DecodeError) -> [ObjectPiece] {
        let count = try reader.readInteger(UInt16.self)
        guard count <= maxPieceCount else { throw .badValue }
        var (pieces, remaining) = ([ObjectPiece](), maxBatchSize)
        for _ in 0..<count {
            let piece = ObjectPiece(
                position: try reader.readSize(max: Manifest.maximumEntries), offset: try reader.readCounter(),
                count: try reader.readSize(max: remaining))
            remaining -= piece.count
            pieces.append(piece)
        }
        return pieces
    }
}

extension ByteReader {
    fileprivate mutating func readSize(max: Int) throws(DecodeError) -> Int {
        let size = try readInteger(UInt32.self)
        guard size <= max else { throw .badValue }
        return Int(size)
    }
}
