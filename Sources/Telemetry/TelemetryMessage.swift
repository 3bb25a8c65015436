public import Wire

/// A datagram about vitals or events between two nodes. Trailing bytes come from a newer version and are ignored.
public enum TelemetryMessage: Hashable, Sendable {
    /// Asks for the receiver's vitals now, and whenever its lights change within `seconds`.
    case watch(seconds: UInt8)
    /// The sender's vitals.
    case vitals(VitalsSample)
    /// An event of the sender.
    case event(LoggedEvent, ageMilliseconds: UInt32, unixMilliseconds: Int64?)

    private enum Code {
        static let watch: UInt8 = 1
        static let vitals: UInt8 = 2
        static let event: UInt8 = 3
    }

    /// The encoded message.
    public var bytes: [UInt8] {
        var writer = ByteWriter(capacity: 128)
        switch self {
        case .watch(let seconds): writer.writeBytes([Code.watch, seconds])
        case .vitals(let sample):
            writer.writeInteger(Code.vitals)
            sample.write(to: &writer)
        case .event(let event, let age, let date):
            writer.writeInteger(Code.event)
            writer.writeInteger(age)
            writer.writeOptional(date) { $0.writeMilliseconds($1) }
            event.write(to: &writer)
        }
        return writer.bytes
    }

    /// Decodes a message. Throws for one that only a newer version knows.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        switch try reader.readInteger(UInt8.self) {
        case Code.watch: self = .watch(seconds: try reader.readInteger())
        case Code.vitals: self = .vitals(try VitalsSample(from: &reader))
        case Code.event:
            let (age, date) = (try reader.readInteger(UInt32.self), try reader.readOptionalMilliseconds())
            self = .event(try LoggedEvent(from: &reader), ageMilliseconds: age, unixMilliseconds: date)
        default: throw .badValue
        }
    }
}
