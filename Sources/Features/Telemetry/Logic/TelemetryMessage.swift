internal import Wire

/// A datagram about vitals, traffic or events. Trailing bytes come from a newer version and are ignored.
enum TelemetryMessage: Hashable, Sendable {
    /// Asks for the receiver's vitals now, and whenever its lights change within `seconds`.
    case watch(seconds: UInt8)
    /// The sender's vitals.
    case vitals(VitalsSample)
    /// An event of the sender.
    case event(LoggedEvent, ageMilliseconds: UInt32, unixMilliseconds: Int64?)
    /// The increase of the sender's counters since its last such message, for ``TrafficReplicas``. The other values name
    /// its session.
    case traffic(increase: [UInt32], bootCounter: UInt64, salt: UInt64)

    /// The max number of counters in `traffic`. Further ones come from a newer version and are ignored.
    private static let maxCounters = 32

    private enum Code {
        static let watch: UInt8 = 1
        static let vitals: UInt8 = 2
        static let event: UInt8 = 3
        static let traffic: UInt8 = 4
        // 5 stands for the daemon's conditions.
    }

    /// The encoded message.
    var bytes: [UInt8] {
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
        case .traffic(let increase, let bootCounter, let salt):
            writer.writeInteger(Code.traffic)
            writer.writeInteger(bootCounter)
            writer.writeInteger(salt)
            writer.writeInteger(UInt8(min(increase.count, Self.maxCounters)))
            for count in increase.prefix(Self.maxCounters) { writer.writeInteger(count) }
        }
        return writer.bytes
    }

    /// Decodes a message. Throws for one that only a newer version knows.
    init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        switch try reader.readInteger(UInt8.self) {
        case Code.watch: self = .watch(seconds: try reader.readInteger())
        case Code.vitals: self = .vitals(try VitalsSample(from: &reader))
        case Code.event:
            let (age, date) = (try reader.readInteger(UInt32.self), try reader.readOptionalMilliseconds())
            self = .event(try LoggedEvent(from: &reader), ageMilliseconds: age, unixMilliseconds: date)
        case Code.traffic:
            let (bootCounter, salt) = (try reader.readInteger(UInt64.self), try reader.readInteger(UInt64.self))
            var increase: [UInt32] = []
            for _ in 0..<min(Int(try reader.readInteger(UInt8.self)), Self.maxCounters) {
                increase.append(try reader.readInteger())
            }
            self = .traffic(increase: increase, bootCounter: bootCounter, salt: salt)
        default: throw .badValue
        }
    }
}
