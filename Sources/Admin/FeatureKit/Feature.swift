package import Alerting
package import ArgumentParser
package import ControlAPI
package import OperatorTools
internal import Registry
package import Settings
package import Wire

/// An optional part of Bramble, in one folder of `Sources/Features`. It is added by one line in `FeatureList`.
///
/// This declares all that it adds to the program. Every requirement but `name` has a default that adds nothing.
package protocol Feature: Sendable {
    /// Its folder's name in lower case.
    static var name: String { get }
    /// The features that it uses. They start, and read and apply their settings, before it. They stop after it.
    static var dependencies: [any Feature.Type] { get }
    /// Its rows in the table of settings.
    static var settings: [SettingDefinition] { get }
    /// The codes of the conditions that its jobs report.
    static var conditions: [Condition.Code] { get }
    /// The fields that its jobs add to the status.
    static var statusFields: [any AnyStatusField] { get }
    /// Its subcommands of `bramble`.
    static var commands: [any ParsableCommand.Type] { get }
    /// The files of its dashboard pages, by name. The dashboard imports `index.js`.
    static var pages: [String: [UInt8]] { get }
    /// The requests whose replies go into the support file, with their file names. The replies must have no secrets.
    static var supportReports: [(name: String, request: any ControlOperation)] { get }

    /// Creates its parts in the daemon. It must start nothing: the daemon runs the jobs.
    static func makeJobs(_ context: any FeatureContext) -> [any Job]
    /// Returns its table in `bramble status`; nil for none.
    static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]?
    /// Returns its row among the details in `bramble status`; nil for none. A label has at most 12 characters.
    static func statusRow(of report: StatusReport) -> (label: String, text: String)?
    /// Adds what its settings say about the way from the Internet.
    static func describe(_ configuration: Configuration, in ingress: inout Ingress)
    /// Returns how long its jobs may take to stop while the web server sends its last responses.
    static func stopTimeout(in configuration: Configuration) -> Duration
    /// Returns the URLs of the servers that its settings name. A node asks them to tell whether it is online.
    static func outsideServers(in configuration: Configuration) -> [String]
    /// Checks this machine against its settings, for `bramble check`.
    static func findings(in configuration: Configuration) -> [Finding]
    /// Checks the servers that should run on this machine. These follow the `findings` of all features.
    static func serverFindings(in configuration: Configuration, leasedAddress: IPAddress?) -> [Finding]
    /// Checks what it needs in the LAN. These follow the checks of the interfaces and the floating addresses.
    static func networkFindings(in configuration: Configuration) -> [Finding]
}

extension Feature {
    package static var dependencies: [any Feature.Type] { [] }
    package static var settings: [SettingDefinition] { [] }
    package static var conditions: [Condition.Code] { [] }
    package static var statusFields: [any AnyStatusField] { [] }
    package static var commands: [any ParsableCommand.Type] { [] }
    package static var pages: [String: [UInt8]] { [:] }
    package static var supportReports: [(name: String, request: any ControlOperation)] { [] }
    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [] }
    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? { nil }
    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? { nil }
    package static func describe(_ configuration: Configuration, in ingress: inout Ingress) {}
    package static func stopTimeout(in configuration: Configuration) -> Duration { .zero }
    package static func outsideServers(in configuration: Configuration) -> [String] { [] }
    package static func findings(in configuration: Configuration) -> [Finding] { [] }
    package static func serverFindings(in configuration: Configuration, leasedAddress: IPAddress?) -> [Finding] { [] }
    package static func networkFindings(in configuration: Configuration) -> [Finding] { [] }
}

/// The features of this program.
package enum Features {
    private static let registry = FeatureRegistry<any Feature.Type>()

    /// All features, each after those that it depends on.
    package static var all: [any Feature.Type] { registry.elements }

    /// Adds the features to the program's tables. Call it once, before anything else.
    package static func register(_ list: [any Feature.Type]) {
        let features = ordered(list)
        registry.register(features)
        SettingDefinition.features.register(features.flatMap { $0.settings })
        Condition.Code.features.register(features.flatMap { $0.conditions })
        StatusReport.featureFields.register(features.flatMap { $0.statusFields })
    }

    /// Returns the features in their order, except that each follows its dependencies. There are no cycles, because a
    /// feature imports those.
    static func ordered(_ list: [any Feature.Type]) -> [any Feature.Type] {
        list.flatMap { ordered($0.dependencies) + [$0] }.reduce(into: []) { result, feature in
            if !result.contains(where: { $0 == feature }) { result.append(feature) }
        }
    }
}
