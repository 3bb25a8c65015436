internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Shows commands what is in releases: how two of them differ, or all files of the current one.
struct ReleaseReader: Sendable {
    private struct Choice {
        var before: (name: String, manifest: Manifest)?
        let new: (name: String, manifest: Manifest)
    }

    /// Nothing to see, for this reason.
    private struct Refusal: Error { let reason: String }

    let cluster: ClusterPublisher

    /// How long a command may take to finish its folder after the last file.
    private static let patience = Duration.seconds(600)

    /// `siteFolder` is the whole path of the node's own.
    func answer(_ wish: ComparisonWish, on channel: UnixChannel, siteFolder: String) {
        let choice: Choice
        do throws(Refusal) {
            choice = try choose(wish, isOwnFolder: wish.folder == siteFolder)
        } catch {
            return send(ComparisonHead(refusal: error.reason), on: channel)
        }
        send(ComparisonHead(before: choice.before?.name, new: choice.new.name), on: channel)
        var last = ComparisonLine.end
        choice.new.manifest.walk(beside: choice.before?.manifest) { path, before, new in
            guard last == .end, wish.folder != nil || before != new else { return }
            let line = ComparisonLine.file(path: path, before: before, new: new)
            do throws(StoreError) {
                let file =
                    try wish.folder == nil
                    ? nil
                    : new.map { (id) throws(StoreError) in
                        try cluster.holder.store.open(id).takeDescriptor()
                    }
                defer { if let file { close(file) } }
                // If nobody is there any more, the next line fails as well.
                try? channel.send(line: line.text, with: file)
            } catch {
                last = .failed("\(error)")
            }
        }
        try? channel.send(line: last.text)
        // The next reload is compared with what the folder has now.
        guard wish.folder == siteFolder,
            let line = try? channel.receiveLine(until: MonotonicClock.now().advanced(by: Self.patience)),
            ComparisonLine(line) == .end
        else { return }
        cluster.noteFolder(choice.new.manifest.id)
        // What was wrong with the folder has been overwritten.
        cluster.facts.update { $0.siteWarning = nil }
    }

    private func send(_ head: ComparisonHead, on channel: UnixChannel) {
        guard let line = try? JSONText.text(head) else { return }
        try? channel.send(line: line)
    }

    private func choose(_ wish: ComparisonWish, isOwnFolder: Bool) throws(Refusal) -> Choice {
        let host = wish.site.flatMap { HostName($0) }
        if wish.site != nil, host == nil { throw Refusal(reason: ClusterPublisher.noHost) }
        let site = cluster.facts.now.node?.site
        if let host, site?.hosts.contains(where: { $0.site == host && $0.current != nil }) == false {
            throw Refusal(reason: "\(host) has no site of its own. `bramble sites` lists those that have one.")
        }
        guard let site, let current = host == nil ? site.served : site.releases(of: host).first?.edition else {
            throw Refusal(reason: "Nobody has published a site in this cluster yet. Use `bramble publish`.")
        }
        let new = try wish.new.map { (name) throws(Refusal) in try find(name, in: site, of: host) } ?? current
        var choice = Choice(new: ("\(new)", try manifest(of: new.release, host, called: "\(new)")))
        if wish.folder != nil {
            // What the folder had is only a help: without it, more files count as changed.
            if isOwnFolder, let base = site.folder, let manifest = try? cluster.holder.store.manifest(base) {
                choice.before = (base.short, manifest)
            }
        } else {
            let before = try find(wish.before, in: site, of: host)
            choice.before = ("\(before)", try manifest(of: before.release, host, called: "\(before)"))
        }
        return choice
    }

    private func find(_ name: String?, in site: SiteReport, of host: HostName?) throws(Refusal) -> Edition {
        switch ReleaseLookup.find(name, in: site, of: host) {
        case .found(let release): return release.edition
        case .refused(let reason): throw Refusal(reason: reason.prefix(1).uppercased() + reason.dropFirst() + ".")
        }
    }

    private func manifest(of release: ReleaseID, _ host: HostName?, called name: String) throws(Refusal) -> Manifest {
        do throws(StoreError) {
            return try cluster.holder.store.manifest(release)
        } catch .releaseMissing {
            throw Refusal(
                reason:
                    "This node doesn't have the files of release \(name). `bramble releases\(host.option)` shows which nodes do: run the "
                    + "command there.")
        } catch {
            throw Refusal(reason: "\(error)")
        }
    }
}
