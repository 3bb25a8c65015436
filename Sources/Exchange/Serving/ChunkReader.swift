internal import NIOCore
internal import Publishing
internal import Releases

/// Puts the pieces that somebody asked for into frames, some at a time: what is here first, whatever the order.
struct PieceReader: Sendable {
    /// About so much is read before it is sent: no more of a large object is ever in memory.
    private static let roomBytes = 256 << 10

    private let store: ObjectStore
    private let pieces: [FetchPiece]
    /// The places of the pieces that are still to be looked at in this round.
    private var ahead: ArraySlice<Int>
    /// Those that are on their way to this node.
    private var expected: [Int] = []
    /// How much of the first piece ahead has been read.
    private var read: UInt32 = 0
    /// How many bytes of objects have been read in all.
    private(set) var total = 0

    init(_ pieces: [FetchPiece], from store: ObjectStore) {
        self.pieces = pieces
        self.store = store
        ahead = Array(pieces.indices)[...]
    }

    /// Whether all that is here has been read, and something is still to come.
    var isWaiting: Bool { ahead.isEmpty && !expected.isEmpty }
    /// Whether all pieces have been answered for.
    var isDone: Bool { ahead.isEmpty && expected.isEmpty }

    /// Looks again at what was not here yet.
    mutating func startAgain() {
        ahead = expected[...]
        expected = []
    }

    /// Answers that what has not come by now is not here.
    mutating func giveUp() -> ByteBuffer {
        var frames = ByteBuffer()
        for place in expected { Self.write(.absent, place, count: 0, to: &frames) }
        expected = []
        return frames
    }

    /// The next frames. Blocks on the disk. Throws if a piece of which the beginning was sent can't be read to its end.
    mutating func next() throws -> ByteBuffer {
        var frames = ByteBuffer()
        while let place = ahead.first, frames.readableBytes < Self.roomBytes {
            let piece = pieces[place]
            let count = min(Int(piece.count - read), Self.roomBytes)
            let start = frames.writerIndex
            if read == 0 { Self.write(.piece, place, count: Int(piece.count), to: &frames) }
            let reading = load(piece, count, into: &frames)
            guard reading == .read || read == 0 else { throw StreamError.closed }
            switch reading {
            case .read:
                read += UInt32(count)
                total += count
                if read < piece.count { continue }
            case .expected:
                frames.moveWriterIndex(to: start)
                expected.append(place)
            case .absent:
                frames.moveWriterIndex(to: start)
                Self.write(.absent, place, count: 0, to: &frames)
            }
            ahead = ahead.dropFirst()
            read = 0
        }
        return frames
    }

    /// What this disk can't read, another node may have.
    private func load(_ piece: FetchPiece, _ count: Int, into frames: inout ByteBuffer) -> ObjectStore.Reading {
        var result = ObjectStore.Reading.absent
        frames.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { room in
            let target = UnsafeMutableRawBufferPointer(rebasing: room[..<count])
            let offset = piece.offset + UInt64(read)
            result = (try? store.read(piece.object, size: piece.size, at: offset, into: target)) ?? .absent
            return result == .read ? count : 0
        }
        return result
    }

    private static func write(_ kind: Frames.Answer, _ place: Int, count: Int, to frames: inout ByteBuffer) {
        frames.writeBytes(Frames.header(kind.rawValue, count: 2 + count))
        frames.writeInteger(UInt16(place))
    }
}
