internal import ClusterState
internal import ControlAPI

/// The commands that change the dashboard's passwords and sessions.
enum AccessCommands {
    private static let tooManyRecords = "nothing was changed, because the nodes can't keep track of more records"

    /// Executes a request on the node thread.
    static func execute(_ request: AccessRequest, in replica: inout RecordReplica, events: EventRecorder)
        -> ControlReply
    {
        var random = SystemRandomNumberGenerator()
        switch request {
        case .setPassword(let role, let hash):
            if hash == nil, replica.records.password(role) == nil {
                return .failure("there is no \(role.passwordName). Nothing was changed")
            }
            let password = DashboardPassword(hash: hash, using: &random)
            guard replica.setPassword(password, for: role, source: .owner) else {
                return .failure(tooManyRecords)
            }
            events.record(.signIn, "The \(role.passwordName) was \(hash == nil ? "removed" : "changed").")
        case .setFirstPassword(let hash):
            let password = DashboardPassword(hash: hash, using: &random)
            guard replica.setPassword(password, for: .admin, source: .firstInBrowser) else {
                return .failure("this cluster has had an admin password already. Nothing was changed")
            }
        case .signOut(let session, let role, let expiry):
            guard replica.signOut(session, role: role, expiryHour: expiry) else { return .failure(tooManyRecords) }
        case .setupReport: return .failure("the node thread doesn't make this report")
        }
        return .success()
    }
}
