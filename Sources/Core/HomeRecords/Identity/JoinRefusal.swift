/// Why a home refuses a code. The numbers are part of the protocol.
public enum JoinRefusal: UInt8, Error, Hashable, Sendable, CustomStringConvertible {
    /// The home can't store the change now, or gives a reason that this version doesn't know.
    case unavailable = 0
    /// Another home has used the code.
    case used = 1
    /// The code has expired or was withdrawn.
    case expired = 2
    /// The home has restarted without a clock, so the code may have expired.
    case ageUnknown = 3
    /// There are too many homes.
    case full = 4

    /// What happened, and what to do.
    public var description: String {
        let advice = "Make a new one there with `bramble home invite`."
        return switch self {
        case .unavailable: "The other home can't take this one now. Look at `bramble status` there, and try again."
        case .used: "The code was already used, and a code works only once. Ask the other home for a new one."
        case .expired: "The code has expired, or the other home has withdrawn it. \(advice)"
        case .ageUnknown: "The other home has restarted, and has no clock to tell how old the code is. \(advice)"
        case .full: "There are already \(HomeList.maxCount) homes. Remove one with `bramble home remove`."
        }
    }
}
