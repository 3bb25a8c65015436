internal import Glibc
internal import LinuxPlatform

/// What the scripts need from the system.
enum ContainerTools {
    /// The package of each program.
    private static let packages = [
        "bin/catatonit": "catatonit", "bin/crun": "crun", "sbin/mkfs.ext4": "e2fsprogs", "bin/jq": "jq",
        "sbin/nft": "nftables", "bin/pasta": "passt", "bin/skopeo": "skopeo", "bin/mksquashfs": "squashfs-tools",
        "bin/umoci": "umoci",
    ]
    /// File systems without ID-mapped mounts. For any other one, the script `run` logs the failure.
    private static let unmappable: Set = ["9p", "cifs", "nfs", "nfs4", "overlay", "ramfs"]
    private static let stateFolder = "/var/lib/private/bramble-app"

    /// Why this machine can't run images, and what to do; nil if it can.
    static var problem: String? {
        // Debian 12's mount can't map IDs.
        if (try? WholeFile.read("/etc/debian_version", limit: 64))?.starts(with: "12.".utf8) == true {
            return "Container images need Debian 13, or the Raspberry Pi OS that is based on it. Upgrade the system."
        }
        let missing = packages.filter { access("/usr/\($0.key)", X_OK) != 0 }.values.sorted()
        return missing.isEmpty
            ? nil : "Container images need more programs. Run `sudo apt install \(missing.joined(separator: " "))`."
    }

    /// Why containers can't have a state folder on this machine; nil if they can. Pulls and builds need none.
    static var stateProblem: String? {
        // On a card that can't be written, `mount_mapped` copies the folder instead.
        guard access("/run/bramble-root/data/upper", F_OK) != 0,
            let mounts = try? WholeFile.read("/proc/self/mounts", limit: 1 << 20),
            let type = fileSystem(of: stateFolder, in: String(decoding: mounts, as: UTF8.self)),
            unmappable.contains(type)
        else { return nil }
        return "\(stateFolder) is on \(type), which can't map user IDs for containers. Put it on ext4, XFS or Btrfs."
    }

    /// Returns the type of the file system that has `path`, given the text of `/proc/self/mounts`.
    static func fileSystem(of path: String, in mounts: String) -> String? {
        var deepest: (folder: Substring, type: String?) = ("", nil)
        for line in mounts.split(separator: "\n") {
            let fields: [Substring] = line.split(separator: " ")
            guard fields.count > 2, fields[1] == "/" || "\(path)/".hasPrefix("\(fields[1])/") else { continue }
            // A later mount hides an earlier one in the same place.
            if fields[1].count >= deepest.folder.count { deepest = (fields[1], String(fields[2])) }
        }
        return deepest.type
    }
}
