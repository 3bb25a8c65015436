public import Wire

extension DHCPMessage {
    /// Decodes a UDP payload.
    ///
    /// Throws `truncated` if a field or option ends early. Throws `badValue` for a hardware type other than Ethernet, a
    /// missing magic cookie or message type, or an invalid option length. Supports option overload (RFC 2132 §9.3),
    /// concatenates split options (RFC 3396) and tolerates a missing end option.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        guard let operation = Operation(rawValue: try reader.readInteger()), try reader.readInteger(UInt8.self) == 1,
            try reader.readInteger(UInt8.self) == 6
        else { throw .badValue }
        _ = try reader.readInteger(UInt8.self)
        let transactionID = try reader.readInteger(UInt32.self)
        let seconds = try reader.readInteger(UInt16.self)
        let flags = try reader.readInteger(UInt16.self)
        let clientAddress = try reader.readInteger(UInt32.self)
        let yourAddress = try reader.readInteger(UInt32.self)
        _ = try reader.readInteger(UInt64.self)
        let clientMAC = Array(try reader.readBytes(16).prefix(6))
        let serverName = try reader.readBytes(64)
        let file = try reader.readBytes(128)
        guard try reader.readInteger(UInt32.self) == Self.magicCookie else { throw .badValue }
        var rawOptions = RawOptions()
        try rawOptions.read(reader.readRemainingBytes())
        let overload = rawOptions.values[OptionCode.overload]?.first ?? 0
        if overload & 1 != 0 { try rawOptions.read(file) }
        if overload & 2 != 0 { try rawOptions.read(serverName) }
        guard let messageType = try rawOptions.integer(OptionCode.messageType, UInt8.self).flatMap(MessageType.init)
        else {
            throw .badValue
        }
        self.init(operation, messageType, transactionID: transactionID, hardwareAddress: clientMAC)
        self.seconds = seconds
        wantsBroadcast = flags & 0x8000 != 0
        self.clientAddress = clientAddress
        self.yourAddress = yourAddress
        options = try rawOptions.options
    }
}

/// Unparsed option values by option code.
private struct RawOptions {
    private(set) var values: [UInt8: [UInt8]] = [:]

    /// Reads the options in one field, up to the end option.
    mutating func read(_ field: ArraySlice<UInt8>) throws(DecodeError) {
        var reader = ByteReader(field)
        while reader.readableBytes > 0 {
            let code = try reader.readInteger(UInt8.self)
            if code == OptionCode.end { return }
            if code == OptionCode.pad { continue }
            let length = try reader.readInteger(UInt8.self)
            values[code, default: []] += try reader.readBytes(Int(length))
        }
    }

    /// The value of a fixed-size integer option; nil if the option is absent.
    func integer<Number: FixedWidthInteger & UnsignedInteger>(
        _ code: UInt8, _ type: Number.Type = Number.self
    ) throws(DecodeError) -> Number? {
        guard let value = values[code] else { return nil }
        var reader = ByteReader(value)
        let number = try reader.readInteger(type)
        guard reader.readableBytes == 0 else { throw .badValue }
        return number
    }

    /// The first address in a list option; nil if the option is absent.
    private func firstAddress(_ code: UInt8) throws(DecodeError) -> UInt32? {
        guard let value = values[code] else { return nil }
        guard value.count.isMultiple(of: 4) else { throw .badValue }
        var reader = ByteReader(value)
        return try reader.readInteger(UInt32.self)
    }

    var options: DHCPMessage.Options {
        get throws(DecodeError) {
            var options = DHCPMessage.Options()
            options.subnetMask = try integer(OptionCode.subnetMask)
            options.router = try firstAddress(OptionCode.router)
            options.hostName = values[OptionCode.hostName]
            options.requestedAddress = try integer(OptionCode.requestedAddress)
            options.leaseSeconds = try integer(OptionCode.leaseTime)
            options.serverIdentifier = try integer(OptionCode.serverIdentifier)
            options.parameterRequestList = values[OptionCode.parameterRequestList]
            options.errorMessage = values[OptionCode.errorMessage]
            options.maxMessageSize = try integer(OptionCode.maxMessageSize)
            options.renewalSeconds = try integer(OptionCode.renewalTime)
            options.rebindingSeconds = try integer(OptionCode.rebindingTime)
            options.clientIdentifier = values[OptionCode.clientIdentifier]
            return options
        }
    }
}
