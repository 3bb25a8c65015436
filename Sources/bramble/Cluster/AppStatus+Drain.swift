import ControlAPI
import Settings

extension AppStatus {
    /// The user-facing message that says whether the program can be stopped on a node where the app is drained.
    ///
    /// Without an upstream in service, the load balancer falls back to all healthy drained ones, ahead of any backup.
    func drainAdvice(for nodeID: String) -> String {
        let otherUpstreams = upstreams.filter { $0.node != nodeID }
        if otherUpstreams.contains(where: { $0.state == .up }) {
            return "no request is left. You can stop the program now"
        }
        let drainedNames = otherUpstreams.filter { $0.state == .draining }.map { TerminalText.escape($0.name) }
        let warning = "it still gets requests, because no other copy is in service. Don't stop the program yet"
        if drainedNames.isEmpty { return "\(warning): first start a copy on another node" }
        return "\(warning). The app also gets requests again on \(HumanFormat.list(drainedNames)). "
            + "First put a copy back into service with `bramble resume`"
    }
}
