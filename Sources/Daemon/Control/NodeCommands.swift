internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import NodeCore

/// What an operation's handler gets on the node thread.
struct NodeCommands {
    let driver: NodeDriver
    let daemonState: DaemonState
    let hasLights: () -> Bool
    let now = MonotonicClock.now()

    /// The operations that run on the node thread.
    static let routes: [OperationRoute] = nodes + keys + releases + credentials

    private static let nodes: [OperationRoute] = [
        // `ControlSocketHandler` builds the report in its worker.
        .onNodeThread(GetStatus.self) { node, _ in
            node.driver.publishState(at: node.now)
            return .success()
        },
        .onNodeThread(IdentifyNode.self) { try $0.identify($1.node, seconds: $1.seconds) },
        .onNodeThread(GetIdentifyResult.self) { $0.identifyResult($1.number) },
        .onNodeThread(DrainNode.self) { try $0.setDraining(true, $1.node) },
        .onNodeThread(ResumeNode.self) { try $0.setDraining(false, $1.node) },
        .onNodeThread(ResignAddress.self) { $0.resign($1.address) },
        .onNodeThread(ForgetNode.self) { try $0.forget($1.node) },
    ]

    private static let keys: [OperationRoute] = [
        .onNodeThread(RotateKey.self) { node, _ in node.rotateKey() },
        .onNodeThread(DropKeys.self) { $0.dropKey(force: $1.force == true) },
        .onNodeThread(AdmitNode.self) { $0.admit($1.fingerprint) },
        .onNodeThread(ChangePairing.self) { $0.pair($1) },
    ]

    private static let releases: [OperationRoute] = [
        .onNodeThread(ActivateRelease.self) { try $0.rollBack($1.release, of: $1.site) },
        .onNodeThread(RemoveRelease.self) { try $0.removeRelease($1.release, of: $1.site) },
        .onNodeThread(GetDraftURL.self) {
            try $0.draftURL($1.release, of: $1.site, base: SiteURL.make($0.daemonState.snapshot))
        },
        .onNodeThread(RemoveSite.self) { $0.removeSite(of: $1.site) },
    ]

    private static let credentials: [OperationRoute] = [
        .onNodeThread(AddToken.self) { node, token in
            let home = node.daemonState.homeLinks.linked?.own.id
            return node.updateRecords {
                TokenCommands.add(token.name, digest: token.digest, scope: token.scope, home: home, to: &$0)
            }
        },
        .onNodeThread(ListTokens.self) { node, _ in
            let snapshot = node.driver.node.snapshot
            if snapshot.hasLostRecords, let reason = snapshot.lossRefusal { return .failure(reason) }
            return TokenCommands.list(node.driver.node.records)
        },
        .onNodeThread(RevokeToken.self) { node, token in
            node.updateRecords { TokenCommands.revoke(token.name, in: &$0) }
        },
        OperationRoute(AccessRequest.self) { request, _, setup, respond in
            guard request != .setupReport else { return respond(SetupInspector.reply(setup.daemonState.snapshot)) }
            setup.mailbox.post(
                .command { node in
                    respond(
                        node.updateRecords { AccessCommands.execute(request, in: &$0, events: node.daemonState.events) }
                    )
                })
        },
    ]

    var reach: ChangeReach { ChangeReach(driver.node.snapshot) }

    /// Runs a command that changes shared records.
    private func updateRecords(_ command: (inout RecordReplica) -> ControlReply) -> ControlReply {
        var reply = ControlReply.failure("this node is stopping; ask another one")
        driver.perform(driver.node.updateRecords(at: now) { reply = command(&$0) })
        return reply
    }
}

extension OperationRoute {
    /// Routes an operation to the node thread. The handler must not block.
    fileprivate static func onNodeThread<Request: ControlOperation>(
        _ type: Request.Type, _ handler: @escaping @Sendable (NodeCommands, Request) throws -> ControlReply
    ) -> Self {
        Self(type) { request, _, setup, respond in
            setup.mailbox.post(
                .command { node in
                    // The router has checked the published records, which may be older.
                    if let refusal = node.daemonState.homeLinks.followerRule?.refusal(
                        of: request, records: node.driver.node.records)
                    {
                        return respond(.failure(refusal))
                    }
                    do { respond(try handler(node, request)) } catch { respond(.failure("\(error)")) }
                })
        }
    }
}
