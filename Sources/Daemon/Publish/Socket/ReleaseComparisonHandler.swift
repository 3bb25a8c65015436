internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Sends a command the differences between two releases, or all files of a release for `bramble checkout`.
struct ReleaseComparisonHandler: Sendable {
    /// The releases to compare, with their display names. Without `before`, all files count as new.
    struct Selection {
        var before: (name: String, manifest: Manifest)?
        let new: (name: String, manifest: Manifest)
    }

    let clusterPublisher: ClusterPublisher

    /// How long a checkout may take to confirm completion after the last file.
    private static let checkoutTimeout = Duration.seconds(600)

    /// Handles one request. `siteFolder` is the absolute path of the node's site folder.
    func respond(_ request: ComparisonRequest, on channel: UnixChannel, siteFolder: String) {
        let selection: Selection
        do throws(Refusal) {
            selection = try selectReleases(request, isSiteFolder: request.folder == siteFolder)
        } catch {
            return send(ComparisonHeader(rejectionReason: error.description), on: channel)
        }
        send(ComparisonHeader(before: selection.before?.name, new: selection.new.name), on: channel)
        var finalLine = ComparisonLine.end
        let netlify = (request.folder == siteFolder ? selection.before : nil).map {
            NetlifyCheckout(
                into: siteFolder, from: $0.manifest, to: selection.new.manifest,
                store: clusterPublisher.releaseManager.store)
        }
        selection.new.manifest.forEachPath(comparedWith: selection.before?.manifest) { path, before, new in
            guard finalLine == .end, request.folder != nil || before != new else { return }
            let line = ComparisonLine.file(path: path, before: netlify?.unchanged[path] ?? before, new: new)
            do throws(StoreError) {
                let file =
                    try request.folder == nil
                    ? nil
                    : new.map { (id) throws(StoreError) in
                        try clusterPublisher.releaseManager.store.open(id).takeDescriptor()
                    }
                defer { if let file { close(file) } }
                // If the client has disconnected, the following sends fail as well.
                try? channel.send(line: line.text, with: file)
            } catch {
                finalLine = .failed("\(error)")
            }
        }
        if finalLine == .end, let outdated = netlify?.outdated {
            try? channel.send(line: ComparisonLine.file(path: NetlifyFile.name, before: outdated, new: nil).text)
        }
        try? channel.send(line: finalLine.text)
        // After a checkout into the site folder, this release is the baseline for the next reload.
        guard request.folder == siteFolder,
            let line = try? channel.receiveLine(until: MonotonicClock.now().advanced(by: Self.checkoutTimeout)),
            ComparisonLine(line) == .end
        else { return }
        clusterPublisher.setFolderBaseline(selection.new.manifest.id)
        // The checkout has overwritten whatever caused the warning.
        clusterPublisher.daemonState.update { $0.siteWarning = nil }
    }

    private func send(_ header: ComparisonHeader, on channel: UnixChannel) {
        guard let line = try? JSONCoding.string(header) else { return }
        try? channel.send(line: line)
    }

    /// Finds the releases of a request, and reads their manifests.
    func selectReleases(_ request: ComparisonRequest, isSiteFolder: Bool) throws(Refusal) -> Selection {
        let host = request.site.flatMap { HostName($0) }
        if request.site != nil, host == nil { throw Refusal(ClusterPublisher.invalidHostMessage) }
        let site = clusterPublisher.daemonState.snapshot.node?.site
        if let host, site?.hosts.contains(where: { $0.site == host && $0.current != nil }) == false {
            throw Refusal("\(host) has no site of its own. `bramble sites` lists those that have one.")
        }
        guard let site, let current = host == nil ? site.served : site.releases(of: host).first?.edition else {
            throw Refusal("Nobody has published a site in this cluster yet. Use `bramble publish`.")
        }
        let new = try request.new.map { (name) throws(Refusal) in try find(name, in: site, of: host) } ?? current
        var selection = Selection(new: ("\(new)", try manifest(of: new.release, host, called: "\(new)")))
        if request.folder != nil {
            // The baseline is optional: without it, more files count as changed.
            if isSiteFolder, let base = site.folderRelease,
                let manifest = try? clusterPublisher.releaseManager.store.manifest(base)
            {
                selection.before = (base.short, manifest)
            }
        } else {
            let before = try find(request.before, in: site, of: host)
            selection.before = ("\(before)", try manifest(of: before.release, host, called: "\(before)"))
        }
        return selection
    }

    private func find(_ name: String?, in site: SiteReport, of host: HostName?) throws(Refusal) -> Edition {
        do { return try ReleaseLookup.find(name, in: site, of: host).edition } catch {
            throw Refusal(error.description.prefix(1).uppercased() + error.description.dropFirst() + ".")
        }
    }

    private func manifest(of release: ReleaseID, _ host: HostName?, called name: String) throws(Refusal) -> Manifest {
        do throws(StoreError) {
            return try clusterPublisher.releaseManager.store.manifest(release)
        } catch .releaseMissing {
            throw Refusal(
                "This node doesn't have the files of release \(name). `bramble releases\(host.siteOption)` shows which nodes do: run the "
                    + "command there.")
        } catch {
            throw Refusal("\(error)")
        }
    }
}
