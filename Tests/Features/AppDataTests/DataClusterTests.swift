import ControlAPI
import Testing
import Wire

@testable import AppData

struct DataClusterTests {
    private static let nodes = (1...3).map { NodeID(high: 0, low: $0) }

    /// Returns three copies with these tags. The second one has the primary.
    private func cluster(tags: [String], third: String = "streaming") -> DataCluster {
        let names = Self.nodes.map(EngineAddress.name(of:))
        var keys = [
            "/bramble/copies": Self.nodes.map(\.description).joined(separator: " "),
            "/bramble/databases": #"{"shop":7}"#,
            "/service/bramble/leader": names[1],
            "/service/bramble/sync":
                #"{"leader":"\#(names[1])","quorum":1,"sync_standby":"\#(names[0]),\#(names[2])"}"#,
        ]
        for (index, state) in ["streaming", "", third].enumerated() {
            keys["/service/bramble/members/\(names[index])"] =
                #"{"state":"running","replication_state":"\#(state)","xlog_location":\#(index == 0 ? 60 : 100),"tags":{"engines":"\#(tags[index])"}}"#
        }
        return DataCluster(keys: keys, members: Self.nodes.map { .init(id: "\($0)", node: $0) }, endpoint: .v4(1))
    }

    @Test("Patroni's keys give the primary, the lag and a successor")
    func keys() {
        let cluster = cluster(tags: ["", "", ""])
        #expect(cluster.placement.primary == Self.nodes[1] && cluster.databases == ["shop": 7])
        #expect(cluster.lag(of: Self.nodes[0]) == 40 && cluster.hasSuccessor(among: [Self.nodes[2]]))
        #expect(!cluster.hasSuccessor(among: [Self.nodes[1]]))
        #expect(cluster.needsStrictMode && !cluster.isStrict)
    }

    @Test("A claimed bootstrap is idle only while every copy's Patroni says so")
    func bootstrap() {
        func isIdle(claim: String?, _ states: [String]) -> Bool {
            var keys = ["/bramble/copies": Self.nodes.map(\.description).joined(separator: " ")]
            keys["/service/bramble/initialize"] = claim
            for (node, state) in zip(Self.nodes, states) {
                keys["/service/bramble/members/\(EngineAddress.name(of: node))"] = #"{"state":"\#(state)"}"#
            }
            return DataCluster(keys: keys, members: [], endpoint: .v4(1)).isBootstrapIdle
        }
        let stopped = ["stopped", "stopped", "stopped"]
        #expect(isIdle(claim: "", stopped))
        #expect(!isIdle(claim: nil, stopped) && !isIdle(claim: "7455", stopped))
        #expect(!isIdle(claim: "", ["stopped", "initializing new cluster", "stopped"]))
        #expect(!isIdle(claim: "", ["stopped", "stopped"]))
    }

    @Test("New engines go to one replica after the other, each once the others stream, and to the primary last")
    func upgrade() {
        func turns(_ cluster: DataCluster) -> [UpgradeTurn] {
            Self.nodes.map { UpgradeTurn(of: $0, to: "new", in: cluster) }
        }
        #expect(turns(cluster(tags: ["", "", ""])) == [.now, .later, .later])
        #expect(turns(cluster(tags: ["", "", ""], third: "")) == [.later, .later, .later])
        #expect(turns(cluster(tags: ["new", "", ""])).dropFirst() == [.later, .now])
        #expect(turns(cluster(tags: ["new", "", "new"]))[1] == .afterHandover)
    }

    @Test("A takeover gets the last primary, or else the latest checkpoint, or else the generation before")
    func survivor() {
        let first = DataPlan(founder: Self.nodes[0], major: 17, for: [])
        let second = first.successor(founder: Self.nodes[0], parent: first.generation)
        let copies = zip(Self.nodes, [5, 7, 9] as [UInt64]).map { ($0, [first.generation: $1]) }
        #expect(Survivor(among: copies, plan: first, last: cluster(tags: ["", "", ""]))?.node == Self.nodes[1])
        #expect(Survivor(among: copies, plan: first, last: nil)?.node == Self.nodes[2])
        #expect(Survivor(among: copies, plan: second, last: nil)?.generation == first.generation)
        #expect(
            Survivor(among: copies + [(Self.nodes[0], [second.generation: 1])], plan: second, last: nil)?.node
                == Self.nodes[0])
        #expect(Survivor(among: copies, plan: DataPlan(founder: Self.nodes[0], major: 17, for: []), last: nil) == nil)
    }

    @Test func aNodeOfAnEarlierVersionKeepsTheFirstPlanOnItsPorts() throws {
        let text = #"{"isReady":true,"checkpoints":{},"seesPrimary":false,"hasRoom":true}"#
        let earlier = try JSONCoding.decode(GetDataSupport.Output.self, from: text.utf8)
        let current = GetDataSupport.Output(isReady: true, checkpoints: [:], seesPrimary: false, kept: nil)
        #expect(DataPlan(founder: Self.nodes[0], major: 17, for: [current, current]).ports.etcd == 7440)
        #expect(DataPlan(founder: Self.nodes[0], major: 17, for: [current, earlier]).ports.etcd == 7390)
    }

    @Test("The first stored plan still gives the same passwords. A later generation keeps them, but has other keys")
    func plan() throws {
        let text = #"{"founder":"\#(Self.nodes[0])","major":17,"nonce":"0123456789abcdef","number":1,"secret":"00"}"#
        let plan = try JSONCoding.decode(DataPlan.self, from: text.utf8)
        let next = plan.successor(founder: Self.nodes[1], parent: plan.generation)
        #expect(plan.ports == (7390, 7391, 7392, 7393) && next.ports == plan.ports)
        let later = try JSONCoding.decode(DataPlan.self, from: (#"{"firstPort":7440,"# + text.dropFirst()).utf8)
        #expect(later.successor(founder: Self.nodes[1], parent: nil).ports == (7440, 7441, 7442, 7443))
        #expect(plan.generation == "1-0123456789abcdef" && next.parent == plan.generation)
        #expect(
            [plan, next].map { $0.password(of: "app_shop") }
                == Array(repeating: "a5d8e12ad7e592c1487f93b9656010a5", count: 2))
        #expect(
            try DataCredentials(plan).key == DataCredentials(plan).key
                && DataCredentials(plan).key != DataCredentials(next).key)
    }
}
