internal import Outside
internal import Wire

/// A WAN connection service of an Internet Gateway Device, version 1 or 2, and its SOAP messages.
struct UPnPService: Hashable, Sendable {
    /// The service type, which is the namespace of its actions.
    let type: String
    /// Where its actions are posted.
    let controlURL: GatewayURL

    /// The max size of a device description or a SOAP response, in bytes.
    static let maxDocumentSize = 128 << 10

    private static let maxServices = 4
    private static let types = ["WANIPConnection:2", "WANIPConnection:1", "WANPPPConnection:1"].map {
        "urn:schemas-upnp-org:service:" + $0
    }

    /// The first four usable services in the device description from `location`.
    static func all(in description: [UInt8], from location: GatewayURL) -> [UPnPService] {
        guard let root = XMLReader.parse(description) else { return [] }
        let base = root["URLBase"].flatMap { GatewayURL(token($0), gateway: location.address.ip) } ?? location
        let services = root.descendants(named: "service").compactMap { service -> UPnPService? in
            guard let type = service["serviceType"].map(token), types.contains(type),
                let url = service["controlURL"].flatMap({ base.resolving(token($0)) })
            else { return nil }
            return UPnPService(type: type, controlURL: url)
        }
        return Array(services.prefix(maxServices))
    }

    private static func token(_ element: XMLTree) -> String { element.text.filter { !$0.isWhitespace } }

    /// The SOAP request for an action. Routers need the arguments in the order of the specification.
    func envelope(_ action: String, _ arguments: [XMLTree]) -> String {
        """
        <?xml version="1.0"?>
        <s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/" \
        s:encodingStyle="http://schemas.xmlsoap.org/soap/encoding/"><s:Body><u:\(action) xmlns:u="\(type)">\
        \(arguments.map { $0.serialized() }.joined())</u:\(action)></s:Body></s:Envelope>

        """
    }

    /// The output arguments in the SOAP response to `action`. A fault is thrown as `RouterError.failed`.
    static func results(of action: String, in response: [UInt8]) throws(RouterError) -> [String: String] {
        guard let body = XMLReader.parse(response)?["Body"] else { throw .noAnswer }
        if let code = body.descendants(named: "errorCode").first.flatMap({ Int(token($0)) }) {
            throw .failed(code: code)
        }
        guard let results = body[action + "Response"] else { throw .noAnswer }
        return Dictionary(results.children.map { ($0.name, $0.text) }) { first, _ in first }
    }
}
