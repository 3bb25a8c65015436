package import ClusterState
package import HomeRecords
internal import JobCoordination
package import Wire

/// What this node knows of the linked homes. It is valid before any job exists. Other features only read the values.
package protocol HomeAccess: Sendable {
    /// The identity, the list of homes and the invitations. It is the same on all nodes.
    var stored: LatestValue<StoredHomes> { get }
    /// Whether this home has joined others, and doesn't serve their sites yet. It doesn't count as working then.
    var awaitsFirstCopy: LatestValue<Bool> { get }
    /// The homes to which this node has a link. Only the worker has links.
    var connected: LatestValue<Set<HomeID>> { get }
    /// The connected homes whose latest sites and private paths this home has.
    var caughtUp: LatestValue<Set<HomeID>> { get }
    /// The address from which each connected home has dialed this one, or that of an untrusted proxy.
    var peerAddresses: LatestValue<[HomeID: IPAddress]> { get }
}

extension HomeAccess {
    /// This home and the others; nil until a command has named this home.
    package var linked: LinkedHomes? { stored.value.linked }

    /// What this home must not do; nil unless it only follows.
    package var followerRule: FollowerRule? { FollowerRule(homes: linked) }

    /// Whether a connected home may have later releases or more private pages than this one. Only the worker knows.
    package var isBehindOtherHome: Bool {
        connected.value.subtracting(caughtUp.value).contains { linked?.other($0)?.followsOnly == false }
    }

    /// Whether a release is arriving from another home. The store may then have objects that no release names yet.
    package func hasRunningDownloads(in records: SharedRecords?) -> Bool {
        linked?.others.isEmpty == false && records?[RunningDownloads.key] != nil
    }

    /// Returns the home that does the work of the scope `allHomes`, if that is another one.
    package func otherWorkingHome(in records: SharedRecords) -> Home? {
        records[WorkingHome.key].flatMap { linked?.other($0.home) }
    }
}
