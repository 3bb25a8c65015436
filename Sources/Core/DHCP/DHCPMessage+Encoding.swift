internal import Wire

extension DHCPMessage {
    /// The UDP payload, padded to the 300 bytes that old relays require (RFC 1542 §2.1).
    ///
    /// Options are truncated to 255 bytes; the client never creates longer ones.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 300)
        writer.writeInteger(operation.rawValue)
        writer.writeInteger(UInt8(1))  // Ethernet
        writer.writeInteger(UInt8(6))
        writer.writeInteger(UInt8(0))  // hops
        writer.writeInteger(transactionID)
        writer.writeInteger(seconds)
        writer.writeInteger(UInt16(wantsBroadcast ? 0x8000 : 0))
        writer.writeInteger(clientAddress)
        writer.writeInteger(yourAddress)
        writer.writeInteger(UInt64(0))  // next server and relay
        writer.writeBytes((hardwareAddress + [UInt8](repeating: 0, count: 16)).prefix(16))
        writer.writeBytes([UInt8](repeating: 0, count: 64 + 128))  // sname and file
        writer.writeInteger(Self.magicCookie)
        writeOptions(to: &writer)
        writer.writeInteger(OptionCode.end)
        let paddingCount = 300 - writer.bytes.count
        return writer.bytes + [UInt8](repeating: 0, count: max(0, paddingCount))
    }

    private func writeOptions(to writer: inout ByteWriter) {
        func writeOption(_ code: UInt8, _ value: [UInt8]?) {
            guard let value, !value.isEmpty else { return }
            writer.writeInteger(code)
            writer.writeInteger(UInt8(min(value.count, 255)))
            writer.writeBytes(value.prefix(255))
        }
        func writeIntegerOption(_ code: UInt8, _ value: (some FixedWidthInteger & UnsignedInteger)?) {
            guard let value else { return }
            var valueWriter = ByteWriter(capacity: 4)
            valueWriter.writeInteger(value)
            writeOption(code, valueWriter.bytes)
        }
        writeOption(OptionCode.messageType, [messageType.rawValue])
        writeOption(OptionCode.clientIdentifier, options.clientIdentifier)
        writeIntegerOption(OptionCode.requestedAddress, options.requestedAddress)
        writeIntegerOption(OptionCode.serverIdentifier, options.serverIdentifier)
        writeIntegerOption(OptionCode.leaseTime, options.leaseSeconds)
        writeIntegerOption(OptionCode.renewalTime, options.renewalSeconds)
        writeIntegerOption(OptionCode.rebindingTime, options.rebindingSeconds)
        writeIntegerOption(OptionCode.subnetMask, options.subnetMask)
        writeIntegerOption(OptionCode.router, options.router)
        writeIntegerOption(OptionCode.maxMessageSize, options.maxMessageSize)
        writeOption(OptionCode.hostName, options.hostName)
        writeOption(OptionCode.errorMessage, options.errorMessage)
        writeOption(OptionCode.parameterRequestList, options.parameterRequestList)
    }
}
