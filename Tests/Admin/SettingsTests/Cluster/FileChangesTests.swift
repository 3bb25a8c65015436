import ClusterState
import Testing

@testable import Settings

struct FileChangesTests {
    private let address = "floating.address = \"10.0.0.1\"\n"

    private func changes(from old: String, to new: String, cluster: String) throws -> FileChanges {
        FileChanges(
            from: try Sample.file(old).baselineValues, to: try Sample.file(new), cluster: try Sample.values(cluster))
    }

    @Test("only lines that have changed are sent, and a removed one goes back to the default")
    func lines() throws {
        let changes = try changes(
            from: "http.port = 81\nhttps.strict = true", to: "http.port = 81\nhttps.port = 444\nsite.listings = true",
            cluster: "http.port = 82\nhttps.strict = true\nsite.listings = true")
        #expect(changes.edits == [Sample.edit("https.port", "444"), Sample.edit("https.strict", nil)])
        #expect(changes.heldRemovals == [] && changes.baseline.count == 3)
    }

    @Test("an invalid file changes nothing")
    func invalid() throws {
        let values = try Sample.values(Sample.full)
        let changes = FileChanges(
            from: values, to: Configuration.parse("[", file: "f", hostName: "pi"), cluster: values)
        #expect(changes.edits == [] && changes.heldRemovals == [] && changes.baseline == values)
    }

    @Test("a changed field or variable is applied to the cluster's entry")
    func threeWay() throws {
        let old = try Sample.values(Sample.app + "strip = true\nenv = { A = \"1\", B = \"1\" }")
        let new = try Sample.file(Sample.app + "limit = 4\nenv = { A = \"2\", B = \"1\" }")
        let current = "{ cpu = 2, env = { A = \"1\", C = \"1\" }, path = \"/book\", port = 9000, strip = true }"
        let merged = "{ cpu = 2, env = { A = \"2\", C = \"1\" }, limit = 4, path = \"/book\", port = 9000 }"
        let key = Sample.key("app.book")
        #expect(FileChanges(from: old, to: new, cluster: [key: current]).edits == [SettingEdit(key, to: merged)])
        #expect(FileChanges(from: old, to: new, cluster: [:]).edits == [SettingEdit(key, to: new.clusterValues[key])])
    }

    @Test("removing a private path or the fixed address is held until the cluster lacks it")
    func held() throws {
        let text = address + Sample.privatePath
        let cluster = try Sample.values(text).applying([Sample.edit("protect./PRIVATE.users.ben", "\"\(Sample.hash)\"")]
        )
        let first = FileChanges(from: try Sample.values(text), to: try Sample.file(), cluster: cluster)
        #expect(first.edits == [] && cluster.applying(first.heldRemovals).isEmpty)
        let second = FileChanges(from: first.baseline, to: try Sample.file(), cluster: cluster)
        #expect(second.heldRemovals == first.heldRemovals)
        let confirmed = FileChanges(from: second.baseline, to: try Sample.file(), cluster: [:])
        #expect(confirmed.edits == [] && confirmed.heldRemovals == [] && confirmed.baseline.isEmpty)
    }

    @Test("removing a line that said auto doesn't take the cluster's fixed address away")
    func heldAuto() throws {
        let changes = try changes(from: "floating.address = \"auto\"", to: "", cluster: address)
        #expect(changes.edits == [] && changes.heldRemovals == [Sample.edit("floating.addresses", nil)])
    }

    @Test("a changed user brings its path along, and a path's new spelling changes nothing")
    func users() throws {
        let ben = Sample.privatePath.replacing("ann", with: "ben")
        let added = Sample.edit("protect./private.users.ben", "\"\(Sample.hash)\"")
        #expect(
            try changes(from: Sample.privatePath, to: ben, cluster: "").edits == [
                Sample.edit("protect./private", "{}"), added,
            ])
        #expect(
            try changes(from: Sample.privatePath, to: ben, cluster: Sample.privatePath).edits
                == [Sample.edit("protect./private.users.ann", nil), added])
        let respelled = try changes(
            from: Sample.privatePath, to: Sample.privatePath.replacing("/private", with: "/Private"),
            cluster: Sample.privatePath)
        #expect(respelled.edits == [] && respelled.heldRemovals == [])
    }

    @Test("lines that come back after their removal was confirmed elsewhere are a change; unchanged ones aren't")
    func restoredLines() throws {
        let (file, empty) = (try Sample.file(address + Sample.privatePath), try Sample.file(""))
        func edits(after previous: Configuration.LoadResult) -> [SettingEdit] {
            let baseline = FileChanges.droppingFinishedRemovals(
                from: file.baselineValues, previous: previous, cluster: [:])
            return FileChanges(from: baseline, to: file, cluster: [:]).edits
        }
        #expect(Set(edits(after: empty).map(\.key)) == Set(file.clusterValues.keys))
        #expect(edits(after: file) == [])
    }

    @Test("moving a setting into or out of own sends nothing")
    func own() throws {
        let own = "node.own = [\"floating.addresses\", \"app\"]\nfloating.address = \"10.0.0.2\"\n" + Sample.app
        let (cluster, notOwn) = (
            address + Sample.app + "strip = true", "floating.address = \"10.0.0.2\"\n" + Sample.app
        )
        for (old, new) in [(cluster, own), (own, notOwn), (own, "")] {
            let changes = try changes(from: old, to: new, cluster: cluster)
            #expect(changes.edits == [] && changes.heldRemovals == [])
            #expect(try changes.baseline == Sample.file(new).baselineValues)
        }
    }
}
