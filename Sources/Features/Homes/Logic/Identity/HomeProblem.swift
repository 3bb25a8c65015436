public import HomeRecords

/// Why a command about homes fails. The descriptions are full sentences without secrets.
public enum HomeProblem: Error, Hashable, Sendable, CustomStringConvertible {
    case invalidName
    case invalidAddress
    case nameTaken(String)
    case unknownHome(known: [String])
    case followsOnly
    case full
    case tooManyEntries
    case alreadyLinked(with: [String])
    case notACode
    case garbledCode
    case newerCode
    case ownCode
    /// The inviting home has refused the code.
    case refused(JoinRefusal)
    /// Any other reason.
    case other(String)

    /// What happened, and what to do.
    public var description: String {
        switch self {
        case .invalidName:
            "A home's name has 1 to \(Home.maxNameLength) lowercase letters, digits and hyphens, such as parents."
        case .invalidAddress:
            "Write up to \(Home.maxAddressCount) addresses, each a name or an IP address, such as home.example.org, "
                + "203.0.113.7:8443 or [2001:db8::7]. For a port without HTTPS, begin with http://."
        case .nameTaken(let name): "The name \(name) is taken. Choose another one. `bramble home list` shows the names."
        case .unknownHome(let known) where known.isEmpty:
            "This home isn't linked with another one. `bramble home invite --help` says how to begin."
        case .unknownHome(let known): "No home has that name. The names are: \(known.joined(separator: ", "))."
        case .followsOnly: "Nothing was changed, because this home only follows. Run this in a home that doesn't."
        case .full:
            "At most \(HomeList.maxCount) homes can be linked, and open invitations count. Remove one with "
                + "`bramble home remove`."
        case .tooManyEntries:
            "These homes remember \(HomeList.maxEntryCount) homes, removed ones included, and can't take more. Let "
                + "each home leave with `bramble home remove`, and link them again."
        case .alreadyLinked(let names):
            "Nothing was changed, because this home is linked with \(names.joined(separator: ", ")). To leave, run "
                + "`bramble home remove` with this home's own name."
        case .notACode:
            "That isn't an invitation code. A code begins with bramble-home-. `bramble home invite` prints one."
        case .garbledCode: "The code is incomplete, or has a wrong character. Copy all of it again."
        case .newerCode: "The code is from a newer version of Bramble. Update Bramble in this home."
        case .ownCode: "This home has made the code. Run `bramble home join` in the other home."
        case .refused(let refusal): refusal.description
        case .other(let text): text
        }
    }
}
