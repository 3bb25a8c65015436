internal import Backups
internal import ClusterState
internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Finds and reads the stored backups from any node, although a stick or a folder may be on only one of them.
struct NightlyCatalog: Sendable {
    /// The name of the service in `PeerStreams`. A request is a `NightlyRequest`, and the trailer is a problem or empty.
    static let service = "stored-backup"
    /// Longer than the storage helper may take for a listing.
    private static let timeout = Duration.seconds(25)
    private static let maxFiles = 2000

    let context: any FeatureContext

    private var settings: BackupSettings { context.node.view.configuration.backup }

    /// Lists the backups that this node reaches itself.
    func listLocal(_ place: NightlyRequest.Place) async throws(BackupError) -> NightlyReply {
        let settings = settings
        let node = place == .bucket ? nil : context.node.view.configuration.node.name
        do {
            let store = try settings.store(at: place)
            let sizes = try await BlockingThread.run(name: "bramble-nightly") { try await store.list().sizes }
            var listing = NightlyListing(place: settings.displayName(of: place))
            listing.files = latestFirst(
                sizes.map { NightlyListing.File(name: $0.key, bytes: $0.value, node: node) })
            return NightlyReply(listing: listing)
        } catch let error as StorageError where error.kind == .missing || error.kind == .noHelper {
            return NightlyReply(absence: error.description)
        } catch {
            throw .failed(settings.explain(error, at: place))
        }
    }

    /// Lists the backups of all nodes. A file in a folder that several nodes share is listed once.
    func list(_ place: NightlyRequest.Place) async throws(BackupError) -> NightlyListing {
        if place == .bucket, let listing = try await listLocal(place).listing { return listing }
        let (found, problems) = try await survey(place)
        var listing = NightlyListing(place: settings.displayName(of: place))
        var seen = Set<String>()
        listing.files = latestFirst(found.flatMap { $0.files }.filter { seen.insert($0.name).inserted })
        listing.problems = problems
        return listing
    }

    /// Returns the node that makes the next backup. Of several with a stick or the folder, that is the one with the
    /// latest backup.
    func chooseNode(for place: NightlyRequest.Place, key: RecoveryKey) async throws(BackupError) -> Member {
        var chosen: Member?
        if place == .bucket {
            _ = try settings.store(at: place)
            let node = context.node.view.node
            chosen = node?.members.first { $0.id == node?.session.node }
        } else {
            func latest(_ files: [NightlyListing.File]) -> Int {
                files.first { $0.key == key.fingerprint }.flatMap { NightlyName($0.name)?.number } ?? 0
            }
            chosen = try await survey(place).found.max { latest($0.files) < latest($1.files) }?.member
        }
        guard let chosen else { throw .failed("No node is ready for it.") }
        return chosen
    }

    /// Returns the backup with this name. Without a name, that is the latest one that the key may open.
    func find(_ name: String?, at place: NightlyRequest.Place, key: RecoveryKey?) async throws(BackupError)
        -> NightlyListing.File
    {
        let listing = try await list(place)
        let files = listing.files
        let latest = files.first { $0.key == key?.fingerprint } ?? files.first { $0.key == nil } ?? files.first
        guard let file = name == nil ? latest : files.first(where: { $0.name == name }) else {
            throw BackupError.failed(
                "There is no \(name == nil ? "" : "such ")backup: `bramble backup list` shows what \(listing.place) has."
            )
        }
        return file
    }

    /// Passes the bytes of a backup to `sink`.
    func read(_ file: NightlyListing.File, at place: NightlyRequest.Place, to sink: BackupCreator.Sink) async throws {
        let node = context.node.view.node
        let members = node?.members.filter { $0.info.name == file.node && $0.state.isPresent } ?? []
        guard place != .bucket, !members.contains(where: { $0.id == node?.session.node }) else {
            return try await readLocal(file.name, at: place, to: sink)
        }
        let lost = BackupError.failed("The node that has this backup doesn't answer. Try again.")
        guard let member = members.first, let address = member.address, let streams = context.peers.streams else {
            throw lost
        }
        do {
            let problem = try await streams.read(
                Self.service, request: JSONCoding.encode(NightlyRequest(.stage, place: place, name: file.name)),
                from: Peer(node: member.id, address: ReleasePort.address(forGossip: address)), timeout: .seconds(120),
                to: sink)
            guard problem.isEmpty else {
                throw BackupError.failed(StateText.shorten(String(decoding: problem, as: UTF8.self)))
            }
        } catch is ControlCallError {
            throw lost
        }
    }

    /// Responds to a peer's request for a file.
    func respond(to bytes: [UInt8], send: BackupCreator.Sink) async throws -> [UInt8] {
        let request = try JSONCoding.decode(NightlyRequest.self, from: bytes)
        do { try await readLocal(request.name ?? "", at: request.place ?? .stick, to: send) } catch {
            return Array(settings.explain(error, at: request.place ?? .stick).utf8)
        }
        return []
    }

    private func readLocal(_ name: String, at place: NightlyRequest.Place, to sink: BackupCreator.Sink) async throws {
        let store = try settings.store(at: place)
        try await BlockingThread.run(name: "bramble-nightly") {
            try await store.read(name, isPartial: false, to: sink)
        }
    }

    /// Asks all nodes for their stick or folder. Throws if none has it.
    private func survey(_ place: NightlyRequest.Place) async throws(BackupError) -> (
        found: [(member: Member, files: [NightlyListing.File])], problems: [String]
    ) {
        _ = try settings.store(at: place)
        let request = NightlyRequest(.listLocal, place: place)
        let responses = await context.peers.broadcast(request, timeout: Self.timeout) { _ in true }
            .sorted { $0.member.info.name < $1.member.info.name }
        var found: [(member: Member, files: [NightlyListing.File])] = []
        var (problems, absences) = ([String](), [String: [String]]())
        for response in responses {
            let name = response.member.info.name
            if let files = response.reply?.nightly?.listing?.files {
                found.append((response.member, latestFirst(files)))
            } else if let absence = response.reply?.nightly?.absence {
                absences[absence, default: []].append(name)
            } else if let failure = response.failure {
                problems.append(failure.reason == .failed ? "\(name): \(failure.message)" : "\(failure.message).")
            }
        }
        guard found.isEmpty else { return (found, problems) }
        // The reason that few nodes have says the most, and must survive if the text is shortened.
        let reasons = absences.sorted { ($0.value.count, $0.key) < ($1.value.count, $1.key) }.map { reason, names in
            "On \(names.count > 3 ? "\(names.count) nodes" : HumanFormat.list(names)), \(reason)."
        }
        let advice = place == .stick ? "Plug a stick into any of the Pis." : "Make or mount the folder on one node."
        throw .failed(StateText.shorten((problems + reasons + [advice]).joined(separator: " ")))
    }

    /// Adds what the names say, and sorts the files: each key's by number, and the keys by their latest date. On the
    /// same date, the cluster's key comes first.
    private func latestFirst(_ files: [NightlyListing.File]) -> [NightlyListing.File] {
        let own = context.node.view.node.flatMap { StoredRecoveryKey($0.settings.values).key?.fingerprint }
        let parsed = files.filter { NightlyListing.File.isValidName($0.name) }.map { ($0, NightlyName($0.name)) }
        var latestDays: [String: Int] = [:]
        for case (_, let name?) in parsed { latestDays[name.series] = max(latestDays[name.series] ?? 0, name.day ?? 0) }
        func rank(_ file: NightlyListing.File, _ name: NightlyName?) -> (Int, Int, String, Int, String) {
            guard let name else { return (-1, 0, "", 0, file.name) }
            return (latestDays[name.series] ?? 0, name.series == own ? 1 : 0, name.series, name.number, file.name)
        }
        return parsed.sorted { rank($0.0, $0.1) > rank($1.0, $1.1) }.prefix(Self.maxFiles).map { file, name in
            var file = file
            (file.date, file.key) = (name?.date, name?.series)
            return file
        }
    }
}
