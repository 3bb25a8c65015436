package import Alerting
package import ControlAPI
package import FeatureKit
package import OperatorTools
package import Settings

/// Runs apps, services and builds in OCI images.
///
/// An image is part of an app's release, so it is replicated, rolled back and backed up like a program. The release has
/// the layers as the registry sends them, and each node packs its own squashfs from them. The scripts in
/// `overlays/rootfs/usr/lib/bramble/containers` run skopeo, umoci and crun; the daemon only talks to their sockets.
package enum ContainersFeature: Feature {
    package static let name = "containers"
    package static var settings: [SettingDefinition] { [RegistrySettings.definition] }
    package static var conditions: [Condition.Code] { [.image, .localImage] }
    package static var statusFields: [any AnyStatusField] { [StatusField.images] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "build.js": PackageResources.build_js, "card.js": PackageResources.card_js,
            "project.js": PackageResources.project_js, "proposal.js": PackageResources.proposal_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let local = LocalImages(context)
        let supplier = ImageSupplier(context, local: local)
        let reporter = ImageReporter(context: context, local: local)
        let workers = [JobScope.allHomes, .home].map {
            ImageJob(context, supplier: supplier, scope: $0, isSubstitute: reporter.isSubstitute)
        }
        return [ContainerJob(context, supplier: supplier), StartFailureRecorder(context), reporter] + workers
    }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        let lines = (report[.images] ?? []).filter { $0.state != .ready && $0.state != .failed }
            .map { TerminalText.escape("\($0.app): \($0.text)") }
        return lines.isEmpty ? nil : lines
    }

    package static func findings(in configuration: Configuration) -> [Finding] {
        guard configuration.programs.contains(where: \.container.isEnabled) || !configuration.git.image.isEmpty,
            let problem = ContainerTools.problem ?? ContainerTools.stateProblem
        else { return [] }
        return [.warning("images", "this node can't run them", unaffected: "sites, and other apps", advice: problem)]
    }
}

extension StatusField<[ImageStatus]> {
    /// The image of each app and service that has one; nil if none has.
    package static let images = Self("images")
}

extension Condition.Code {
    static let image = Self(
        "image", .risk, .apps, "The app % doesn't run its image", of: .app, causes: [.offline],
        recovery: "The app % runs its image")
    static let localImage = Self(
        "image_local", .risk, .apps, "An image doesn't run on %", of: .node, traits: [.local, .noLight])
}
