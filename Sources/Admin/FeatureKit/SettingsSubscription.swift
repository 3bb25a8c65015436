package import Settings

/// A part of the daemon that applies settings at run time.
package protocol SettingsSubscriber: Sendable {
    /// The settings that it uses, each with its handler.
    var subscriptions: [SettingsSubscription] { get }
}

/// A handler for a part of the configuration.
///
/// It runs after every change of any setting, so it must do nothing if its own value is the same. When it returns, the
/// value is in force, or is in the node thread's mailbox. Settings that need a restart always have the values that the
/// daemon started with.
package struct SettingsSubscription: Sendable {
    /// Whether the handler runs before all others.
    package let isUrgent: Bool
    /// Calls the handler with its part of the configuration.
    package let apply: @Sendable (Configuration) async -> Void

    package init<Value>(
        to property: any KeyPath<Configuration, Value> & Sendable, isUrgent: Bool = false,
        handler: @escaping @Sendable (Value) async -> Void
    ) {
        self.isUrgent = isUrgent
        apply = { await handler($0[keyPath: property]) }
    }
}
