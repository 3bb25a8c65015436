internal import DeploySources
internal import FeatureKit
internal import Mirrors

/// Registers the features of this program. Their settings and conditions are listed in this order.
package func registerFeatures() {
    Features.register([
        SourcesFeature.self,
        MirrorsFeature.self,
    ])
}
