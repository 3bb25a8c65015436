internal import ClusterState
internal import Wire

/// The format of the file `events`: a header line, followed by frames that are only ever appended.
///
/// A frame is a 16-bit length, a payload, and a 32-bit checksum of the payload. Reading stops at the first damaged
/// frame, so a torn write loses only the tail. Intact frames that a newer version has written are skipped.
struct EventFile: Sendable {
    /// The content of a frame.
    enum Frame {
        /// The daemon has started, so all earlier events are from an earlier run.
        case start
        case event(EventLog.Entry)
        /// The daemon was running at this position, and the clock showed this date if it was set.
        case clock(position: Int64, date: Int64?)
    }

    private enum Code {
        static let start: UInt8 = 1
        static let event: UInt8 = 2
        static let clock: UInt8 = 3
    }

    /// The maximum size of the file in bytes. A full log needs at most 370 KB.
    static let maxSize = 512 << 10
    static let header = Array("bramble-events 1\n".utf8)

    /// The events, all of which count as from an earlier run.
    let log: EventLog
    /// The last position at which the daemon is known to have run.
    let endPosition: Int64
    /// Whether the file has a header and no damaged frame, so that frames can be appended.
    let isIntact: Bool

    /// Reads as much as is intact.
    init(decoding bytes: [UInt8]) {
        var (earlier, current, end) = ([EventLog.Entry](), [EventLog.Entry](), Int64(0))
        var isIntact = bytes.starts(with: Self.header)
        var reader = ByteReader(isIntact ? bytes.dropFirst(Self.header.count) : [])
        while isIntact, reader.readableBytes > 0 {
            let payload = try? Self.readPayload(from: &reader)
            isIntact = payload != nil
            switch payload.flatMap({ try? Self.decode($0) }) {
            case .start: (earlier, current) = (earlier + current, [])
            case .event(let entry):
                current.append(entry)
                end = max(end, entry.position)
            case .clock(let position, let date):
                if let date { for index in current.indices { current[index].setDate(from: date, at: position) } }
                end = max(end, position)
            case nil: break
            }
        }
        earlier += current
        for index in earlier.indices { earlier[index].isFromEarlierRun = true }
        (log, endPosition, self.isIntact) = (EventLog(earlier), end, isIntact)
    }

    static func encode(_ frame: Frame) -> [UInt8] {
        var payload = ByteWriter(capacity: 128)
        switch frame {
        case .start: payload.writeInteger(Code.start)
        case .event(let entry):
            payload.writeBytes([Code.event, entry.isFromEarlierRun ? 1 : 0])
            payload.writeMilliseconds(entry.position)
            payload.writeOptional(entry.date) { $0.writeMilliseconds($1) }
            entry.event.write(to: &payload)
        case .clock(let position, let date):
            payload.writeInteger(Code.clock)
            payload.writeMilliseconds(position)
            payload.writeOptional(date) { $0.writeMilliseconds($1) }
        }
        return Self.frame(payload.bytes)
    }

    /// Adds the length and the checksum to a payload.
    static func frame(_ payload: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(capacity: payload.count + 6)
        writer.writeInteger(UInt16(clamping: payload.count))
        writer.writeBytes(payload)
        writer.writeInteger(UInt32(truncatingIfNeeded: Checksum64.of(payload)))
        return writer.bytes
    }

    private static func readPayload(from reader: inout ByteReader) throws(DecodeError) -> ArraySlice<UInt8> {
        let length = try reader.readInteger(UInt16.self)
        let payload = try reader.readBytes(Int(length))
        guard try reader.readInteger(UInt32.self) == UInt32(truncatingIfNeeded: Checksum64.of(payload)) else {
            throw .badValue
        }
        return payload
    }

    private static func decode(_ payload: ArraySlice<UInt8>) throws(DecodeError) -> Frame {
        var reader = ByteReader(payload)
        switch try reader.readInteger(UInt8.self) {
        case Code.start: return .start
        case Code.event:
            let isFromEarlierRun = try reader.readInteger(UInt8.self) != 0
            let (position, date) = (try reader.readMilliseconds(), try reader.readOptionalMilliseconds())
            let event = try LoggedEvent(from: &reader)
            return .event(.init(event: event, position: position, date: date, isFromEarlierRun: isFromEarlierRun))
        case Code.clock:
            return .clock(position: try reader.readMilliseconds(), date: try reader.readOptionalMilliseconds())
        default: throw .badValue
        }
    }
}
