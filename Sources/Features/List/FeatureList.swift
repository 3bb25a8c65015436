internal import Alerts
internal import Cards
internal import DeploySources
internal import FeatureKit
internal import Mirrors
internal import SystemUpdates
internal import Telemetry

/// Registers the features of this program. Their settings and conditions are listed in this order.
package func registerFeatures() {
    Features.register([
        TelemetryFeature.self,
        AlertsFeature.self,
        UpdatesFeature.self,
        SourcesFeature.self,
        MirrorsFeature.self,
        CardsFeature.self,
    ])
}
