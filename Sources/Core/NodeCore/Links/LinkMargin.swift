internal import Membership

/// Computes a link's *margin*: how much longer than on a healthy cable a peer may be silent.
enum LinkMargin {
    /// The default advertisement interval, whose timeouts fit a healthy cable.
    private static let baseInterval = Duration.milliseconds(10 * Int(LiveSettings.defaultInterval))
    /// A radio pauses to scan or to retransmit, too rarely for the pings to show it.
    private static let minWiFiDelay = Duration.milliseconds(100)
    /// Keeps takeovers within `FloatingRouter.holderTimeout`.
    static let maximum = Duration.milliseconds(400)
    /// An interval whose plain VRRP timeouts allow for Wi-Fi, in centiseconds.
    static let wifiInterval: UInt16 = 20
    /// The accepted probability that all messages within the margin are lost.
    private static let falsePositiveRate = 1e-7

    static func margin(for quality: LinkQuality, isWiFi: Bool) -> Duration {
        var margin = isWiFi ? max(quality.delay, minWiFiDelay) : quality.delay
        var probability = quality.loss
        while probability > falsePositiveRate, margin < maximum {
            margin += baseInterval
            probability *= quality.loss
        }
        return min(margin, maximum)
    }
}
