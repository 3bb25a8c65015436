import ControlAPI
import Wire

@testable import Telemetry

/// The instant this many seconds after the clock's origin.
func second(_ seconds: Int) -> Instant { Instant.zero.advanced(by: .seconds(seconds)) }

/// An event whose text is its ID.
func event(_ id: UInt64, _ kind: ClusterEvent.Kind = .takeover) -> LoggedEvent {
    LoggedEvent(id: id, kind, node: "oak", text: "\(id)")
}

extension [UInt8] {
    /// Changes a file's content as the daemon would.
    mutating func apply(_ write: EventStore.Write) { self = write.replacesFile ? write.bytes : self + write.bytes }
}
