internal import FeatureList

/// Registers the features, as `bramble` does first. `CTestStartup` calls it before any test runs.
@_cdecl("bramble_register_features")
package func registerFeaturesForTests() { registerFeatures() }
