import Testing

@testable import Containers

struct ContainerToolsTests {
    @Test(
        "The deepest and latest mount has the path",
        arguments: [
            ("/var/lib/private/bramble-app", "ext4"), ("/var/lib/private/bramble-apps", "tmpfs"), ("/srv", "overlay"),
        ])
    func fileSystem(path: String, type: String) {
        let mounts = """
            overlay / overlay rw,lowerdir=/run/bramble-root/card 0 0
            /dev/mmcblk0p4 /var/lib/private/bramble-app ext4 rw,noatime 0 0
            nas:/pi /var/lib nfs4 rw 0 0
            tmpfs /var/lib tmpfs rw 0 0
            """
        #expect(ContainerTools.fileSystem(of: path, in: mounts) == type)
    }
}
