internal import ControlAPI

/// The allow list of the requests that a node executes for another one.
///
/// An allowed request must be answered within a few seconds, must not make the node ask further nodes, and must not
/// return a secret.
enum RemoteRequestPolicy {
    /// Whether another node may send this request.
    static func allows(_ request: ControlRequest) -> Bool {
        switch request {
        case .status, .mirror: true
        case .source(let request): request.action == .poll
        case .settings(.show): true
        case .power(let request): request.isLocal == true
        case .telemetry(let request): request.isLocal
        case .logs(let request): request.isLocal == true
        case .access(.setupReport): true
        case .nightly(let request): request.action.isBetweenNodes
        case .update(let request): request.action.isBetweenNodes
        case .drill(let request): request.isBetweenNodes
        default: false
        }
    }
}
