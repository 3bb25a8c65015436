internal import ClusterState
internal import Deploying
internal import JobCoordination
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

/// What the nodes know about one source, read from one snapshot.
struct StoredSource {
    /// The job states of a source.
    enum Part: String, CaseIterable {
        case state = "source"
        case previews = "source-previews"
        case request = "source-request"
        case log = "source-log"
        case previewLog = "source-log2"
        case setup = "source-setup"

        func key(of name: String) -> String { "\(rawValue) \(name)" }
    }

    let source: SourceSettings
    let node: NodeSnapshot?

    subscript(part: Part) -> [UInt8]? { node?.records.jobState(part.key(of: source.name)) }

    var state: SourceState { SourceState(self[.state]) }
    var previews: PreviewQueue { PreviewQueue(self[.previews]) }
    var request: DeployRequest { DeployRequest(self[.request]) }

    var target: SourceTarget {
        SourceTarget(node?.site.releases(of: source.host) ?? [], isMainSite: source.host == nil)
    }
}

extension SourceSettings {
    /// The host whose release list has the source's releases; nil for the main site.
    var host: HostName? { app.isEmpty ? site : AppSite.host(of: app) }

    /// The checksum of the settings that decide about a build. It is stored, so its fields and their order must stay.
    var recipe: UInt64 {
        let fields = [buildCommand, folder, host?.description ?? ""] + [hugoVersion, image].filter { !$0.isEmpty }
        return Checksum64.of(fields.joined(separator: "\0").utf8)
    }

    func schedulerSettings(home: UInt64) -> SourceScheduler.Settings {
        SourceScheduler.Settings(branch: branch, previews: previews, interval: interval, recipe: recipe, home: home)
    }
}
