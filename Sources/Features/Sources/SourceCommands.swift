internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import NodeCore
internal import Settings
internal import Wire

/// Executes the requests of `bramble source`. Only a poll goes to the worker; the others use shared state.
struct SourceCommands {
    let context: JobContext
    let signals: SourceSignals

    func respond(to request: SourceRequest) async -> ControlReply {
        let snapshot = context.daemonState.snapshot
        let source = snapshot.configuration.sources.first { $0.name == request.name }
        let stored = source.map { StoredSource(source: $0, node: snapshot.node) }
        switch (request.action, stored) {
        case (.key, _), (.newKey, _), (.trust, _):
            if let address = GitAddress(source?.repository ?? request.name) { return await useKeys(request, address) }
            if source != nil { return .failure("the source \(request.name) is a bucket, so it has no SSH keys") }
        case (.url, _): return .success(BuildURL.make(for: HostName(request.name), snapshot))
        case (.hugo, _): return await hugo(request)
        case (.poll, _?):
            signals.requestPoll(of: request.name)
            return .success("the source \(request.name) is polled now")
        case (.deploy, let stored?): return await deploy(stored, skipsChecks: request.force == true)
        case (.log, let stored?): return Self.log(stored[.log], missing: "no build of \(request.name) has ended yet")
        case (.previewLog, let stored?):
            return Self.log(stored[.previewLog], missing: "no preview of \(request.name) has failed")
        case (_, nil): break
        }
        return .failure(SourceRequest.unknownNameMessage(among: snapshot.configuration.sources.map(\.name)))
    }

    /// Stores the request, so that it also reaches a worker in another home, or the next one.
    private func deploy(_ stored: StoredSource, skipsChecks: Bool) async -> ControlReply {
        if let rule = FollowerRule(context.daemonState) { return .failure(String(rule.publishRefusal.dropLast())) }
        let number = max(stored.request.number, stored.state.startedRequest) + 1
        let key = StoredSource.Part.request.key(of: stored.source.name)
        guard await context.records.setState(DeployRequest(number: number, skipsChecks: skipsChecks).bytes, for: key)
        else {
            return .failure("nothing was started, because this node can't store the request. Try another node")
        }
        return Self.reply(SourceReply(request: number), "deploying \(stored.source.name)")
    }

    private func hugo(_ request: SourceRequest) async -> ControlReply {
        guard let version = HugoVersion(request.name) else {
            return .failure("hugo_version must be a version of Hugo, such as \(HugoVersion.recent).")
        }
        do throws(SourceFailure) {
            var reply = ControlReply.success()
            reply.bytes = try await HugoStore(context: context).chunk(of: version, at: request.offset ?? 0)
            return reply
        } catch {
            return .failure(error.message)
        }
    }

    private func useKeys(_ request: SourceRequest, _ address: GitAddress) async -> ControlReply {
        let store = GitCredentialStore(settings: context.settings)
        do throws(GitCredentialStore.Failure) {
            guard request.action != .trust else {
                guard address.isSSH else {
                    return .failure("nothing was changed, because only a server with an SSH address has a host key")
                }
                try await store.forgetHostKey(of: address)
                for source in context.daemonState.snapshot.configuration.sources where !source.isBucket {
                    _ = await context.daemonState.control.execute(SourceRequest(.poll, name: source.name), as: .root)
                }
                return Self.reply(SourceReply(), "the next SSH key that \(address.host) shows is trusted")
            }
            guard address.isSSH else {
                return .failure(
                    "a deploy key only works with an SSH address, such as git@github.com:you/blog.git. Change the "
                        + "source's repository, or give it a token")
            }
            let key = try await store.publicKey(for: address, isReplacing: request.action == .newKey)
            return Self.reply(SourceReply(key: key))
        } catch {
            return .failure(error.description)
        }
    }

    private static func log(_ bytes: [UInt8]?, missing: String) -> ControlReply {
        bytes.map { reply(SourceReply(log: TerminalText.escapeLines(BuildLog.text(of: $0)))) } ?? .failure(missing)
    }

    private static func reply(_ result: SourceReply, _ message: String? = nil) -> ControlReply {
        var reply = ControlReply.success(message)
        reply.source = result
        return reply
    }
}
