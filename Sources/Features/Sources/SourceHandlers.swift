internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import Settings
internal import Wire

/// Executes the requests of `bramble source`. Only a poll goes to the worker; the others use shared state.
struct SourceHandlers {
    let context: any FeatureContext
    let signals: SourceSignals

    var all: [OperationHandler] {
        [
            OperationHandler(PollSource.self, check: { _ = try find($0.name) }) { try poll($0.name) },
            OperationHandler(DeploySource.self) { try await deploy($0.name, skipsChecks: $0.force == true) },
            OperationHandler(GetBuildLog.self) {
                try log(.log, of: $0.name, missing: "no build of \($0.name) has ended yet")
            },
            OperationHandler(GetPreviewLog.self) {
                try log(.previewLog, of: $0.name, missing: "no preview of \($0.name) has failed")
            },
            OperationHandler(GetDeployKey.self) { try await key(for: $0.name, isReplacing: false) },
            OperationHandler(ReplaceDeployKey.self) { try await key(for: $0.name, isReplacing: true) },
            OperationHandler(TrustHostKey.self) { try await trust($0.name) },
            OperationHandler(GetBuildURL.self) { .init(url: context.buildURL(of: HostName($0.name))) },
            OperationHandler(GetHugoChunk.self) { .init(bytes: try await hugo($0.name, at: $0.offset ?? 0)) },
        ]
    }

    private var credentials: GitCredentialStore { GitCredentialStore(settings: context.settings) }

    private func find(_ name: String) throws(Refusal) -> StoredSource {
        let view = context.node.view
        guard let source = view.configuration.sources.first(where: { $0.name == name }) else {
            throw .unknownSource(among: view.configuration.sources.map(\.name))
        }
        return StoredSource(source: source, node: view.node)
    }

    private func poll(_ name: String) throws(Refusal) -> ActionResult {
        signals.requestPoll(of: try find(name).source.name)
        return ActionResult(message: "the source \(name) is polled now")
    }

    /// Stores the request, so that it also reaches a worker in another home, or the next one.
    private func deploy(_ name: String, skipsChecks: Bool) async throws(Refusal) -> SourceActionReply {
        let stored = try find(name)
        if let refusal = context.homes.followerRule?.publishRefusal { throw Refusal(String(refusal.dropLast())) }
        let number = max(stored.request.number, stored.state.startedRequest) + 1
        let key = StoredSource.Part.request.key(of: name)
        guard await context.node.setState(DeployRequest(number: number, skipsChecks: skipsChecks).bytes, for: key)
        else {
            throw Refusal("nothing was started, because this node can't store the request. Try another node")
        }
        return SourceActionReply(message: "deploying \(name)", source: SourceReply(request: number))
    }

    private func log(_ part: StoredSource.Part, of name: String, missing: String) throws(Refusal) -> SourceReply {
        guard let bytes = try find(name)[part] else { throw Refusal(missing) }
        return SourceReply(log: TerminalText.escapeLines(BuildLog.text(of: bytes)))
    }

    private func hugo(_ name: String, at offset: Int) async throws(Refusal) -> [UInt8] {
        guard let version = HugoVersion(name) else {
            throw Refusal("hugo_version must be a version of Hugo, such as \(HugoVersion.recent).")
        }
        do throws(SourceFailure) {
            return try await HugoStore(context: context).chunk(of: version, at: offset)
        } catch {
            throw Refusal(error.message)
        }
    }

    // MARK: - SSH keys

    /// Returns the repository of the source with this name, or else the one with this address.
    private func repository(_ name: String) throws(Refusal) -> GitAddress {
        let sources = context.node.view.configuration.sources
        let source = sources.first { $0.name == name }
        if let address = GitAddress(source?.repository ?? name) { return address }
        guard source != nil else { throw .unknownSource(among: sources.map(\.name)) }
        throw Refusal("the source \(name) is a bucket, so it has no SSH keys")
    }

    private func key(for name: String, isReplacing: Bool) async throws -> SourceReply {
        let address = try repository(name)
        guard address.isSSH else {
            throw Refusal(
                "a deploy key only works with an SSH address, such as git@github.com:you/blog.git. Change the "
                    + "source's repository, or give it a token")
        }
        return SourceReply(key: try await credentials.publicKey(for: address, isReplacing: isReplacing))
    }

    private func trust(_ name: String) async throws -> SourceActionReply {
        let address = try repository(name)
        guard address.isSSH else {
            throw Refusal("nothing was changed, because only a server with an SSH address has a host key")
        }
        try await credentials.forgetHostKey(of: address)
        for source in context.node.view.configuration.sources where !source.isBucket {
            _ = await context.operations.execute(PollSource(name: source.name), as: .root)
        }
        return SourceActionReply(message: "the next SSH key that \(address.host) shows is trusted")
    }
}
