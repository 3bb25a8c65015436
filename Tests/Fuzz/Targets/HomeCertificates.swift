import ClusterState
import HomeLink
import HomeRecords
import Wire

@testable import SiteCertificates

extension FuzzTarget {
    /// A request about certificates from another home.
    static let certificateRequest = FuzzTarget("certificate-request", maxLength: 2048) {
        let spec = CertificateSpec(directoryURL: "", names: [])
        let order = Issuance.Order(spec: spec, url: "", key: [], tokens: ["t0ken", "a-_"], thumbprint: "key")
        return [
            CertificateRequest.report(HomeCertificate(isConfigured: true, expires: 1, problem: "none")).encoded,
            CertificateRequest.relay(RelayedChallenges(order), origin: HomeID(1), forwardTo: [HomeID(2)]).encoded,
        ]
    } check: { (bytes) throws(Violation) in
        try require(CertificateRequest.homes(inResponse: bytes).count <= 8, "a response names too many homes")
        guard let request = try? CertificateRequest(decoding: bytes) else { return }
        try require((try? CertificateRequest(decoding: request.encoded)) == request, "it changes when encoded again")
        let text =
            switch request {
            case .report(let report): report.problem
            case .relay(let challenges, _, _): challenges.tokens.joined() + challenges.thumbprint
            }
        try require(text.utf8.allSatisfy { (0x20..<0x7F).contains($0) }, "it has text that isn't printable")
    }

    /// A frame of the streams to apps in another home.
    static let streamFrame = FuzzTarget("stream-frame", maxLength: 512) {
        [[1, 1, 0, 0, 0, 1, 1, 97], [2, 0, 0, 0, 0, 1], [3, 1, 0, 0, 0, 1, 7], [4, 0, 0, 0, 0, 1, 0, 0, 1, 0]]
    } check: { (bytes) throws(Violation) in
        guard let frame = try? StreamFrame(decoding: bytes) else { return }
        try require((try? StreamFrame(decoding: frame.encoded)) == frame, "it changes when encoded again")
    }
}
