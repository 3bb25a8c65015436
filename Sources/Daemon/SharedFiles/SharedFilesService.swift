internal import ClusterState
internal import FeatureKit
internal import ServiceLifecycle
internal import Settings

/// Watches this node's certificate files and SSH keys, and sends their changes to the cluster.
struct SharedFilesService: Service {
    let sharedFiles: SharedFiles
    let settings: SettingsService

    func run() async throws {
        let (sharedFiles, settings) = (sharedFiles, settings)
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask {
                    repeat {
                        sharedFiles.readRequests.continuation.yield()
                    } while await sleepUnlessCancelled(sharedFiles.pollInterval)
                }
                for await _ in sharedFiles.readRequests.stream {
                    await sharedFiles.sendChanges {
                        await settings.submit(SettingsProposal($0, source: .file, time: SettingsProposal.now))
                    }
                }
            }
        }
    }
}

extension SharedFilesService: SettingsSubscriber {
    /// For `ReloadService`: a reload also reads the files at once.
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.https) { _ in sharedFiles.readRequests.continuation.yield() }]
    }
}
