internal import Alerts
internal import AppData
internal import Apps
internal import BackupRestore
internal import Cards
internal import Containers
internal import DNS
internal import DeploySources
internal import Drill
internal import FeatureKit
internal import HomeLinking
internal import Hooks
internal import Internet
internal import MDNS
internal import Maintenance
internal import Mirrors
internal import SiteCertificates
internal import SystemUpdates
internal import Telemetry
internal import Tunnels
internal import Visitors

/// Registers the features of this program. Their settings and conditions are listed in this order.
package func registerFeatures() {
    Features.register([
        HooksFeature.self,
        MDNSFeature.self,
        TelemetryFeature.self,
        ContainersFeature.self, DataFeature.self,
        AppsFeature.self,
        InternetFeature.self,
        HomesFeature.self,
        CertificatesFeature.self,
        TunnelsFeature.self,
        DNSFeature.self,
        AlertsFeature.self,
        VisitorsFeature.self,
        DrillFeature.self,
        BackupsFeature.self,
        UpdatesFeature.self,
        SourcesFeature.self,
        MirrorsFeature.self,
        CardsFeature.self,
        MaintenanceFeature.self,
    ])
}
