internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Settings

/// Downloads the engines, and gives them to all nodes.
struct FetchEngines: ControlOperation {
    typealias Output = EngineVersions

    static let signature = Signature.flat("fetch-engines", output: ["engines"])
    static let timeout = Duration.seconds(1900)

    /// An engines file or an `update.json`; nil for that of `update.from`.
    var url: String?

    var permissions: [Permission] { [.data] }
}

/// Gets the engines from a release. One node does that by itself when the first app needs them, if `update.from` is set.
///
/// Nothing that it downloads is trusted: the helper verifies the file's signature.
struct EngineFetchJob: Job {
    /// The part of `update.json` that names the engines, by processor.
    private struct Feed: Decodable {
        let engines: [String: String]?
    }

    let context: any FeatureContext
    let state: LatestValue<DataState>

    private static let maxFeedSize = 64 << 10
    private static let retryInterval = Duration.seconds(600)

    private var feedURL: String? {
        (context.jobs.first((any UpdateFeedSource).self)?.feedURL).flatMap { $0.isEmpty ? nil : $0 }
    }

    var handlers: [OperationHandler] {
        [
            OperationHandler(FetchEngines.self) {
                guard let url = $0.url ?? feedURL, URLText.isValid(url) else {
                    throw Refusal("name a file or a URL, or set update.from")
                }
                do { return try await fetch(url) } catch { throw Refusal("\(error) Nothing was changed") }
            }
        ]
    }

    func isEnabled(in configuration: Configuration) -> Bool { configuration.apps.contains(where: \.hasSharedData) }

    func work() async {
        defer { state.update { $0.problems["fetch"] = nil } }
        var failure: (url: String, retry: ContinuousClock.Instant)?
        while await sleepUnlessCancelled(.seconds(2)) {
            guard let node = context.node.view.node, node.hasCurrentSettings, !node.hasUnsyncedPeers else { continue }
            guard EngineStore(context: context).newestMajor == nil else {
                return state.update { $0.problems["fetch"] = nil }
            }
            guard let url = feedURL, context.homes.followerRule == nil,
                failure.map({ $0.url != url || $0.retry <= .now }) ?? true
            else { continue }
            do { _ = try await fetch(url) } catch {
                failure = (url, .now + Self.retryInterval)
                state.update { $0.problems["fetch"] = "\(error) It tries again every ten minutes." }
            }
        }
    }

    private func fetch(_ url: String) async throws -> EngineVersions {
        let file = try ScratchFile()
        do {
            try await download(url, to: file)
            if let feed = file.contents(upTo: Self.maxFeedSize).flatMap({ try? JSONCoding.decode(Feed.self, from: $0) })
            {
                guard
                    let next = feed.engines?[Processor.current.rawValue].flatMap({
                        URLEncoding.resolve($0, against: url)
                    })
                else {
                    throw DataFailure("The release has no database engines for \(Processor.current).")
                }
                try await download(next, to: file)
            }
        } catch let error as OutsideHTTPError {
            throw DataFailure("The database engines can't be downloaded: \(error).")
        }
        return try await file.read(EngineStore(context: context).add)
    }

    private func download(_ url: String, to file: ScratchFile) async throws {
        try await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) {
            var download = HTTPDownload(url, client: .forDaemon(idleTimeout: .seconds(60)), timeout: .seconds(1800))
            while let chunk = try await download.next() {
                guard chunk.offset + chunk.bytes.count <= EngineStore.maxSize else {
                    throw OutsideHTTPError("the file has more than 512 MB")
                }
                if chunk.offset == 0 { file.clear() }
                guard file.append(chunk.bytes) else { throw ScratchFile.noRoom }
            }
        }
    }
}
