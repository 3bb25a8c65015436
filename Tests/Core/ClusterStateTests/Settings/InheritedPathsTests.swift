import ClusterState
import Testing

@Suite("The closed paths that a new release inherits")
struct InheritedPathsTests {
    private func inherited(from predecessors: [UInt64], filesAt paths: [String], proxies: Bool = false) -> [String] {
        InheritedPaths.from(predecessors, closed: [1: ["/b", "/c"], 2: ["/a", "/b"]], hasProxyRules: proxies) {
            paths.contains($0)
        }
    }

    @Test("a path stays closed as long as the site has a file there")
    func files() {
        #expect(inherited(from: [1], filesAt: ["/a", "/b"]) == ["/b"])
        #expect(inherited(from: [1], filesAt: []).isEmpty)
    }

    @Test("a proxy rule keeps all paths closed")
    func proxyRules() { #expect(inherited(from: [1], filesAt: [], proxies: true) == ["/b", "/c"]) }

    @Test("during a rollout, the paths of both releases stay closed")
    func rollout() { #expect(inherited(from: [1, 2], filesAt: ["/a", "/b", "/c"]) == ["/a", "/b", "/c"]) }

    @Test("an open release passes nothing on")
    func openRelease() { #expect(inherited(from: [3], filesAt: ["/b"], proxies: true).isEmpty) }
}
