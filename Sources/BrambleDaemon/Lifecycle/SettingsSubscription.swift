internal import Settings

/// A part of the daemon that applies settings at run time.
protocol SettingsSubscriber: Sendable {
    /// The settings that it uses, each with its handler.
    var subscriptions: [SettingsSubscription] { get }
}

/// A handler for a part of the configuration.
///
/// It runs after every accepted reload, even if the value is the same: a reload also publishes the site directory
/// again, for example. Settings that need a restart always have the values that the daemon started with.
struct SettingsSubscription: Sendable {
    /// Whether the handler runs before the changes are logged, and so before all other handlers.
    let isUrgent: Bool
    /// Calls the handler with its part of the configuration.
    let apply: @Sendable (Configuration) -> Void

    init<Value>(
        to property: any KeyPath<Configuration, Value> & Sendable, isUrgent: Bool = false,
        handler: @escaping @Sendable (Value) -> Void
    ) {
        self.isUrgent = isUrgent
        apply = { handler($0[keyPath: property]) }
    }
}
