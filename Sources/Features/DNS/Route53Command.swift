internal import ControlAPI
internal import DNSFailover
internal import FeatureKit
internal import HomeRecords
internal import Outside
internal import Settings
internal import Wire

/// Sets up or removes Route 53's own failover for all names.
///
/// The record sets change first, and then the owner record, from which the workers learn it. So an interrupted command
/// leaves a name that resolves, and can be run again.
struct Route53Command {
    let inputs: DNSInputs
    let view: NodeView

    func run(isOn: Bool) async -> ControlReply {
        var lines: [String] = []
        do {
            guard let calls = ProviderCallRunner(inputs), let route53 = calls.route53, !inputs.dns.names.isEmpty else {
                throw Refusal("This needs provider = \"route53\", its credentials and names under [dns].")
            }
            guard inputs.homes?.isFollowing != true else {
                throw Refusal("This home only follows. Run the command in another home.")
            }
            guard let node = view.node else { throw Refusal("This node is starting. Try again.") }
            let settings = inputs.failoverSettings(on: node)
            let report = DNSReporting.report(view.configuration, node)
            let members = isOn ? try Self.members(settings, report) : []
            for name in inputs.dns.names {
                let old = try await Self.read(name, calls, settings).record
                if isOn {
                    // Without an owner record, nothing says that the name's records are Bramble's.
                    guard old != nil else {
                        throw Refusal("\(name) points to no home yet. `bramble dns` says why.")
                    }
                    let targets = zip([true, false], members).flatMap { calls.targets(isPrimary: $0, $1.addresses) }
                    lines += try await route53.setUp(name: name, targets: targets, ttl: calls.ttl)
                } else {
                    lines += try await route53.remove(name: name)
                }
                try await Self.record(members, for: name, calls, settings)
            }
            if lines.isEmpty { lines = ["Nothing had to be changed."] }
            let outcome =
                isOn ? "Route 53 decides where the names point." : "Bramble's own failover resumes within a minute."
            return .success((lines + [outcome]).joined(separator: "\n"))
        } catch {
            let reason = (error as? Refusal)?.description ?? "It failed: \(error). Fix that, and try again."
            return .failure((lines + [reason]).joined(separator: " "))
        }
    }

    /// The first two homes with their addresses.
    private static func members(_ settings: FailoverSettings, _ report: DNSReport?) throws -> [OwnerRecord
        .Route53Member]
    {
        guard settings.homes.count >= 2 else {
            throw Refusal("Failover needs two homes with the DNS credentials. `bramble home invite` adds one.")
        }
        return try settings.homes.prefix(2).map { home in
            let name = settings.name(of: home)
            let addresses = report?.homes.first { $0.name == name }?.addresses.compactMap { IPAddress($0) } ?? []
            guard !addresses.isEmpty else {
                throw Refusal("The public address of \(name) isn't known. Try again when that home is online.")
            }
            return OwnerRecord.Route53Member(home, addresses: AddressPair(addresses))
        }
    }

    private static func read(_ name: String, _ calls: ProviderCallRunner, _ settings: FailoverSettings) async throws
        -> (texts: [String], record: OwnerRecord?)
    {
        let texts = try await calls.provider.values(named: OwnerRecord.recordName(for: name), type: .txt)
        let record = OwnerRecord(among: texts)
        guard !(record.map(settings.isForeign) ?? texts.contains(where: OwnerRecord.isBrambleText)) else {
            throw Refusal("\(name) belongs to another Bramble, so it is left alone.")
        }
        return (texts, record)
    }

    /// Writes the members into the owner record. Without members, the former primary gets the name.
    private static func record(
        _ members: [OwnerRecord.Route53Member], for name: String, _ calls: ProviderCallRunner,
        _ settings: FailoverSettings
    ) async throws {
        for _ in 0..<5 {
            let (texts, old) = try await read(name, calls, settings)
            guard let old, old.route53 != members, let primary = members.first ?? old.route53.first else { return }
            var new = OwnerRecord(
                owner: primary.home, addresses: primary.addresses, ttl: settings.ttl, reason: .command, after: old)
            new.route53 = members
            let change = DNSChange(
                name: OwnerRecord.recordName(for: name), type: .txt, ttl: calls.ttl, values: new.replacing(in: texts),
                expected: texts)
            do {
                return try await calls.provider.apply([change])
            } catch {
                guard error == .conflict else { throw error }
            }
        }
        throw DNSProviderError.conflict
    }
}
