import ClusterState
import ControlAPI
import LinuxPlatform
import Testing

@testable import BrambleDaemon
@testable import Settings
@testable import TestSupport

@Suite("The cards' SSH keys travel")
struct SSHKeyInputTests {
    private static let ann = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPNXu6WtgzvaeK/yC6PvLuzfMZj0kHwaCx6eAWO2ljFr ann"
    private static let bob = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHD90uoFsqa7DwbK9rZuZ0ZuhQqnFe2kAybNggoBXDHs bob"
    /// As `ssh-keygen -l` prints it.
    private static let annKey = SettingKey.sshKey(fingerprint: "SHA256:pQBtUjWgi4s8LWZq8Wo4tALWGYMBkygSxEe52Xmjtc4")
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func input(_ text: String) throws -> SSHKeyInput {
        try TestFiles.write(text, to: folder.file("keys"))
        return SSHKeyInput(path: folder.file("keys"))
    }

    private func store(_ text: String) throws -> SettingsStore {
        let values = SettingValues().applying(try input(text).changes(since: .init()).edits)
        return SettingsStore(.firstFile, values: values, baseline: FileBaseline())
    }

    @Test("only added and removed keys are sent, and never a key with options")
    func changes() throws {
        let first = try input("# mine\r\n\(Self.ann)\r\nrestrict \(Self.bob)\n").changes(since: .init())
        #expect(first.edits == [SettingEdit(Self.annKey, to: "\"\(Self.ann)\"")])
        #expect(try input(Self.ann + " renamed").changes(since: first.baseline).edits.isEmpty)
        let edits = try input(Self.bob).changes(since: first.baseline).edits
        #expect(edits.count == 2 && edits.contains(SettingEdit(Self.annKey, to: nil)))
        let deleted = SSHKeyInput(path: folder.file("deleted")).changes(since: first.baseline)
        #expect(deleted.edits == [SettingEdit(Self.annKey, to: nil)])
    }

    @Test("a file that was cut off, or a partition that isn't mounted, removes nothing")
    func damage() throws {
        let baseline = try input(Self.ann).changes(since: .init()).baseline
        let unmounted = SSHKeyInput(path: folder.file("boot/keys"))
        for damaged in [try input(""), try input(String(Self.ann.dropLast(20))), unmounted] {
            let (edits, next) = damaged.changes(since: baseline)
            #expect(damaged.problem != nil && edits.isEmpty && next.fingerprints == baseline.fingerprints)
        }
    }

    @Test("sshd gets bare keys, and no list while the cluster has none")
    func list() throws {
        let baseline = SSHKeyInput.Baseline(digest: "1234")
        #expect(SSHKeyInput.list(of: SettingsStore(), baseline: baseline) == nil)
        #expect(SSHKeyInput.list(of: try store(Self.ann), baseline: baseline) == "# 1234\n\(Self.ann.dropLast(4))\n")
        for line in ["command=\"id\" \(Self.ann)", Self.bob] {
            #expect(SharedFile.sshKeys(in: [Self.annKey: SharedFile.value(of: line) ?? ""]).isEmpty)
        }
    }

    @Test("the last key is only removed by force")
    func removal() throws {
        let file = Configuration.parse("", file: "bramble.toml", hostName: "pi")
        let commands = SettingsCommands(file: file, store: try store(Self.ann))
        #expect(throws: SettingsRefusal.self) { try commands.planSSHKeyRemoval("ann", force: false) }
        #expect(throws: SettingsRefusal.self) { try commands.planSSHKeyRemoval("bob", force: true) }
        #expect(throws: SettingsRefusal.self) { try commands.planSSHKeys(adding: "restrict \(Self.bob)") }
        let plan = try commands.planSSHKeyRemoval("ann", force: true)
        #expect(plan.proposal.edits == [SettingEdit(Self.annKey, to: nil)])
    }

    @Test(
        "only root changes the keys, or lets nodes into a cluster that has some",
        arguments: [0, 1000, nil] as [UInt32?])
    func root(userID: UInt32?) throws {
        let (isRoot, keys) = (userID == 0, try store(Self.ann))
        #expect((SettingPermissions.refusal(of: [SettingEdit(Self.annKey, to: nil)], by: userID) == nil) == isRoot)
        #expect(SettingPermissions.refusal(of: [SettingEdit(.certificate, to: nil)], by: userID) == nil)
        for request in [AdmitNode(fingerprint: "a"), ChangePairing(.open), ChangePairing(.join)]
            as [any ControlOperation]
        {
            let (with, without) = (
                request.refusal(of: .user(userID), settings: keys),
                request.refusal(of: .user(userID), settings: SettingsStore())
            )
            #expect((with == nil) == isRoot && without == nil)
        }
    }
}
