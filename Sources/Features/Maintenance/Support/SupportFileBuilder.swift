internal import Archives
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Registry
internal import Settings
internal import Wire

/// Makes the support file.
///
/// It only contains replies to control requests that never have secrets, and reads no file. The logs of apps and
/// connectors are left out, because Bramble doesn't know what these print.
struct SupportFileBuilder: Sendable {
    private struct File: Sendable {
        let path: String
        let text: String
    }

    /// The size of all nodes' logs together, before compression.
    private static let logBudget = 4 << 20
    private static let order: ListOrder = ["events.json", "vitals.json"]

    let context: any FeatureContext

    func make() async throws(Refusal) -> SupportFile {
        let members = context.node.view.node?.knownMembers ?? []
        let parts = await members.concurrentMap(limit: PeerLimits.maxConcurrentRequests) {
            await nodeFiles(of: $0, maxLogSize: Self.logBudget / members.count)
        }
        let missing = parts.compactMap(\.failure)
        let files = await [File(path: "README.txt", text: readme(missing))] + clusterFiles() + parts.flatMap(\.files)
        let bytes: [UInt8]
        do {
            bytes = try await BlockingThread.run(name: "bramble-support", keepsCapabilities: true) {
                try Self.zip(files)
            }
        } catch {
            throw Refusal("can't make the support file: \(error)")
        }
        guard bytes.count <= SupportFile.maxSize else {
            throw Refusal(
                "the support file would be larger than \(SupportFile.maxSize) bytes. Save the output of "
                    + "`bramble status --json` and `bramble logs` instead")
        }
        return SupportFile(bytes: bytes, missing: missing)
    }

    private func readme(_ missing: [NodeFailure]) -> String {
        """
        The support file of a Bramble cluster, made by version \(Version.full) on \
        \(context.node.view.configuration.node.name).

        Each node that answered has a folder with its status, its settings and its latest log lines. Times in a log are
        by that node's own clock. Keys, passwords and tokens are left out, and so are the logs of apps and tunnels.

        """ + missing.map { "\nMissing or incomplete: \($0.text)." }.joined() + "\n"
    }

    /// The reports that one node makes for the whole cluster.
    private func clusterFiles() async -> [File] {
        let own: [(name: String, request: any ControlOperation)] = [
            ("settings-history.json", SettingsRequest.history)
        ]
        let requests = Self.order.sorted(own + Features.all.flatMap { $0.supportReports }) { $0.name }
        return await requests.concurrentMap(limit: PeerLimits.maxConcurrentRequests) {
            File(
                path: $0.name, text: Self.json(await context.operations.execute($0.request, as: .user(nil)).encodable))
        }
    }

    private func nodeFiles(of member: Member, maxLogSize: Int) async -> (files: [File], failure: NodeFailure?) {
        let logRequest = LogRequest(limit: LogRequest.maxLimit, isLocal: true)
        let requests: [any ControlOperation] = [
            GetStatus(), SettingsRequest.show(includingDefaults: false, includingNodeSettings: true), logRequest,
        ]
        // Names come from the network, and two nodes may have the same.
        let name = member.info.name.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" }
        let folder = "nodes/\(String(name))-\(member.id.short)"
        var files: [File] = []
        for request in requests {
            let result = await context.peers.send(request, to: member.id, timeout: PeerLimits.defaultTimeout)
            let response = PeerResponse(member: member, result: result)
            guard let reply = response.reply else { return (files, response.failure) }
            if let status = GetStatus.output(of: reply) {
                files.append(File(path: folder + "/status.json", text: Self.json(status)))
            }
            if let toml = reply.settings?.toml { files.append(File(path: folder + "/settings.toml", text: toml)) }
            if let lines = LogRequest.output(of: reply)?.lines {
                var size = 0
                let latest = lines.map { $0.text() + "\n" }.reversed().prefix { line in
                    size += line.utf8.count
                    return size <= maxLogSize
                }
                files.append(File(path: folder + "/log.txt", text: latest.reversed().joined()))
            }
        }
        return (files, nil)
    }

    private static func json(_ value: some Encodable) -> String {
        ((try? JSONCoding.string(value, isPretty: true)) ?? "null") + "\n"
    }

    private static func zip(_ files: [File]) throws -> [UInt8] {
        let writer = try ZipWriter()
        for file in files { try writer.addFile("bramble-support/" + file.path, bytes: Array(file.text.utf8)) }
        try writer.finish()
        return writer.takeOutput()
    }
}
