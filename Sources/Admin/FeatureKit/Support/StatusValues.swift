package import ControlAPI
package import Membership
package import NodeCore

extension MemberStatus.State {
    /// Converts a member's state for a report.
    package init(_ state: Member.State) {
        switch state {
        case .alive: self = .alive
        case .suspect: self = .suspect
        case .dead: self = .dead
        case .left: self = .left
        }
    }
}

extension Signal {
    /// The machine-readable name in reports.
    package var statusName: String { SignalTable.row(self).name.split(separator: " ").joined(separator: "_") }
}
