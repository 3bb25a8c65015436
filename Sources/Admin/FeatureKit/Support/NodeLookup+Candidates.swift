package import ControlAPI
package import Membership
internal import Wire

extension NodeLookup.Candidate {
    package init(_ member: Member) {
        self.init(id: "\(member.id)", name: member.info.name, address: member.address.map { "\($0.ip)" } ?? "")
    }

    package init(_ peer: KnownPeer) {
        self.init(id: "\(peer.id)", name: peer.name, address: "\(peer.lastAddress.ip)")
    }
}
