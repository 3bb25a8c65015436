public import ControlAPI

/// The nodes' answers to whether a browser may set the first admin password, and the rule that decides.
public struct SetupSurvey: Hashable, Sendable {
    /// The answer of one known node.
    public enum Answer: Hashable, Sendable {
        /// The node has answered.
        case report(SetupReport)
        /// The node is off.
        case down
        /// The node runs, but hasn't answered.
        case unreachable
        /// The node's version has no dashboard.
        case olderVersion
    }

    /// Whether a browser may set the password.
    enum Decision: Hashable, Sendable {
        case allowed(secondsLeft: UInt64)
        case refused(SetupObstacle)
    }

    /// How long after a machine's boot the password can be set, in seconds.
    static let window: UInt64 = 600

    private let answers: [Answer]

    /// Creates a survey with an answer for each node that the cluster has.
    public init(_ answers: [Answer]) { self.answers = answers }

    /// Any node can object. Most nodes must answer, or one that was cut off while the owner chose a password would
    /// offer to set another.
    var decision: Decision {
        let reports = answers.compactMap { if case .report(let report) = $0 { report } else { nil } }
        var obstacles = Set(reports.compactMap(\.obstacle))
        if answers.contains(.olderVersion) { obstacles.insert(.existingCluster) }
        if answers.contains(.unreachable) || 2 * reports.count <= answers.count { obstacles.insert(.notReady) }
        if let obstacle = SetupObstacle.allCases.first(where: obstacles.contains) { return .refused(obstacle) }
        guard let uptime = reports.map(\.uptime).min(), uptime < Self.window else { return .refused(.windowClosed) }
        return .allowed(secondsLeft: Self.window - uptime)
    }
}

extension SetupObstacle {
    /// The other ways to set the admin password.
    static let otherWays =
        "Take the card out of one Pi, write a password into a new file admin-password.txt next to bramble.toml, and "
        + "start that Pi again. Or run `sudo bramble password --admin` on a node."

    /// Why the browser may not set the password, and what to do.
    var message: String {
        let refusal = "so a browser can't set its first password. \(Self.otherWays)"
        return switch self {
        case .keyInFile: "This cluster has its key in bramble.toml, \(refusal)"
        case .existingCluster: "This cluster isn't new, or a node runs an older version, \(refusal)"
        case .published: "This cluster already has a site, \(refusal)"
        case .configured: "This cluster has already been set up, \(refusal)"
        case .waitingForAdmission:
            "This Pi waits to be let into the cluster on this network. Admit it in that cluster's dashboard, and use "
                + "that cluster's password. To run it alone instead, give it a password of its own. \(Self.otherWays)"
        case .notReady:
            "The Pis are still starting, or too few of them answer. Make sure that all are on, and wait a moment."
        case .windowClosed:
            "The first password can only be set within ten minutes after a Pi was powered on. Unplug one Pi, plug it "
                + "in again, and come back here."
        }
    }
}
