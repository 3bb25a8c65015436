package import ArgumentParser
package import ControlAPI
package import FeatureKit

/// Collects the nodes' vitals, traffic series and events, and watches the hardware.
package enum TelemetryFeature: Feature {
    package static let name = "telemetry"
    package static var commands: [any ParsableCommand.Type] { [Vitals.self, Traffic.self, Events.self] }

    package static var supportReports: [(name: String, request: any ControlOperation)] {
        [
            ("events.json", TelemetryRequest(.events, limit: TelemetryRequest.limits.upperBound)),
            ("vitals.json", TelemetryRequest(.vitals)),
        ]
    }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "chart.js": PackageResources.chart_js,
            "style.css": PackageResources.style_css,
            "list.js": PackageResources.list_js, "page.js": PackageResources.page_js,
            "traffic.js": PackageResources.traffic_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [TelemetryJob(context)] }
}
