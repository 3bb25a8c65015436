import HomeRecords
import Wire

@testable import Internet

/// Targets for the answers of STUN servers and routers, and for another home's request for a probe.
extension FuzzTarget {
    private static let gateway = IPAddress.v4(0xC0A8_0101)
    private static let binding = STUNBinding(id: (1, 2))

    static let stun = FuzzTarget("stun", maxLength: 200) {
        let attributes: [UInt8] = [0x80, 0x22, 0, 1, 0x78, 0, 0, 0, 0, 0x20, 0, 8, 0, 1, 0, 0, 1, 2, 3, 4]
        return [[1, 1, 0, 20] + Array(binding.request[4...]) + attributes]
    } check: { bytes throws(Violation) in
        guard let address = try? binding.mappedAddress(in: bytes) else { return }
        try require(bytes[4..<20] == binding.request[4...], "the response to another request is accepted")
        try require(bytes.count >= 28 + address.bytes.count, "an address from fewer bytes than it takes")
    }

    static let natpmp = FuzzTarget("nat-pmp", maxLength: 32) {
        [
            [0, 128, 0, 0, 0, 0, 0, 9, 11, 0, 0, 1], [0, 130, 0, 0, 0, 0, 0, 9, 0, 80, 0, 81, 0, 0, 0, 120],
            [0, 130, 0, 2],
        ]
    } check: { bytes throws(Violation) in
        switch try? NATPMPMessage.Response(bytes) {
        case .address(let address): try require(address.bytes == Array(bytes[8..<12]), "another address")
        case .mapping: try require(bytes.count >= 16 && bytes[1..<4] == [130, 0, 0], "a mapping that isn't granted")
        case .failure(let code): try require(code != 0, "a success is a failure")
        case nil: break
        }
    }

    static let ssdp = FuzzTarget("ssdp", maxLength: 800) {
        [Array("HTTP/1.1 200 OK\r\nEXT:\r\nLOCATION: http://192.168.1.1:5000/rootDesc.xml\r\n\r\n".utf8)]
    } check: { bytes throws(Violation) in
        if let url = SSDP.location(in: bytes, gateway: gateway) { try check(gatewayURL: url) }
    }

    /// A device description or a SOAP response.
    static let upnp = FuzzTarget("upnp", maxLength: 2000) {
        [
            "<root><URLBase>http://192.168.1.1:81/</URLBase><service><serviceType>urn:schemas-upnp-org:service:"
                + "WANIPConnection:1</serviceType><controlURL>/ctl</controlURL></service></root>",
            "<s:Envelope><s:Body><u:GetResponse><NewEnabled>1</NewEnabled></u:GetResponse></s:Body></s:Envelope>",
            "<s:Envelope><s:Body><s:Fault><errorCode>714</errorCode></s:Fault></s:Body></s:Envelope>",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        _ = try? UPnPService.results(of: "Get", in: bytes)
        let location = try require(GatewayURL("http://192.168.1.1/a.xml", gateway: gateway), "no location")
        for service in UPnPService.all(in: bytes, from: location) {
            try check(gatewayURL: service.controlURL)
            try require(service.type.utf8.allSatisfy { $0 > 0x22 && $0 < 0x7F }, "a type that breaks its header")
        }
    }

    private static func check(gatewayURL url: GatewayURL) throws(Violation) {
        try require(url.address.ip == gateway, "a URL on \(url.address)")
        try require(
            url.path.hasPrefix("/") && url.path.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F },
            "a path that breaks a request")
    }

    static let probeRequest = FuzzTarget("probe-request", maxLength: 400) {
        [
            ProbeRequest(host: HostName("example.org"), addresses: [.v4(1), .v6(1, 2)]).encoded,
            ProbeRequest.response([.serving, .timedOut]),
        ]
    } check: { bytes throws(Violation) in
        try require(ProbeRequest(host: nil, addresses: [.v4(1)]).results(in: bytes).count == 2, "results are missing")
        guard let request = try? ProbeRequest(decoding: bytes) else { return }
        try require(request.targets.count <= 4, "\(request.targets.count) probes for one request")
        try require((try? ProbeRequest(decoding: request.encoded)) == request, "a request changes on the way")
    }
}
