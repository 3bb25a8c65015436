package import Settings

extension Configuration.Hooks {
    /// The time between asking a hook to terminate and killing it. The limit of a shutdown allows for it.
    package static let gracePeriod = Duration.seconds(1)
}
