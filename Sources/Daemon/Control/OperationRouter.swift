internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import NodeCore
internal import Settings
internal import Wire

/// Takes an operation's reply, on any thread.
typealias Respond = @Sendable (ControlReply) -> Void

/// Passes the requests of one operation to the service that executes them.
struct OperationRoute: Sendable {
    let type: any ControlOperation.Type
    fileprivate let submit: @Sendable (any ControlOperation, Caller, NodeSetup, @escaping Respond) -> Void

    /// Creates a route. `submit` runs on the control socket's thread, so it must not block.
    init<Request: ControlOperation>(
        _ type: Request.Type, submit: @escaping @Sendable (Request, Caller, NodeSetup, @escaping Respond) -> Void
    ) {
        self.type = type
        self.submit = { if let request = $0 as? Request { submit(request, $1, $2, $3) } }
    }
}

/// The one path of every request, from the socket, the dashboard, a peer or a home: it checks the caller's permission,
/// passes the request to its handler, and holds back a success until the change is on the disks.
struct OperationRouter {
    /// The operations that no job handles.
    static let routes: [OperationRoute] =
        NodeCommands.routes + [
            .init(SettingsRequest.self) { $2.settingsCommands.enqueue($0, from: $1, respond: $3) },
            .init(WatchRequest.self) { watch, caller, setup, respond in
                let state = setup.daemonState
                let watcher = ReplyWatcher(control: state.control, updateCount: state.updateCount)
                Task { respond(await watcher.reply(to: watch, from: caller)) }
            },
            .init(ReloadSettings.self) { _, _, setup, respond in
                setup.reloader.requestReload()
                respond(.success("reloading the settings; the log shows the result"))
            },
            .init(GetWebAddresses.self) { _, _, setup, respond in
                let configuration = setup.daemonState.snapshot.configuration
                let addresses = configuration.http.addresses.map(\.description)
                respond(GetWebAddresses.reply(.init(addresses: addresses, httpsPort: configuration.https.port)))
            },
        ]

    let setup: NodeSetup

    /// Executes a request, and calls `respond` once. Doesn't block.
    func submit(_ request: any ControlOperation, from caller: Caller, respond: @escaping Respond) {
        let node = setup.daemonState.snapshot.node
        if let refusal = request.refusal(of: caller, settings: node?.settings)
            ?? setup.daemonState.homeLinks.followerRule?.refusal(of: request, records: node?.records)
        {
            return respond(.failure(refusal))
        }
        let respond = whenStored(request, respond)
        guard let route = Self.routes.first(where: { $0.type == type(of: request) }) else {
            return setup.jobs.submit(.init(request: request, caller: caller, respond: respond))
        }
        route.submit(request, caller, setup, respond)
    }

    /// Wraps `respond`, so that it gets the reply to a change only when the disks have answered.
    private func whenStored(_ request: any ControlOperation, _ respond: @escaping Respond) -> Respond {
        { [mailbox = setup.mailbox, fileWriter = setup.fileWriter, links = setup.daemonState.homeLinks] reply in
            switch reply.ok ? request.persistence : .none {
            case .none: respond(reply)
            case .nodeFiles:
                fileWriter.confirmMembership { respond($0 ? reply : .failure(Acknowledgement.localFailure)) }
            case .records, .activation, .credential:
                let isLinked = links.linked?.others.isEmpty == false
                mailbox.post(
                    .confirmStorage(awaitsActivation: request.persistence == .activation) {
                        respond(Acknowledgement($0).reply(reply, to: request, hasLinkedHomes: isLinked))
                    })
            }
        }
    }
}
