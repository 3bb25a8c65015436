internal import FeatureKit
internal import Synchronization

/// Stands in for a subscriber that needs `SettingsService`, and so is created after it.
final class LateSubscriber: SettingsSubscriber {
    private let target = Mutex<[SettingsSubscription]>([])

    /// Sets the subscriber. Call it before the services start.
    func set(_ subscriber: some SettingsSubscriber) {
        let subscriptions = subscriber.subscriptions
        target.withLock { $0 = subscriptions }
    }

    var subscriptions: [SettingsSubscription] { target.withLock { $0 } }
}
