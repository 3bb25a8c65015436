"""image/card/boot with the real overlays and a stand-in kernel: the boards' settings, and the checks of each build."""

import pytest
from checkout import PROJECT, Checkout
from raspios_archive import CONFIG, TREES, compiled, d0_overlay, device_tree

FIRMWARE = ".build/card/root/boot/firmware"
DEBIAN_TREES = [name.replace("2710", "2837").replace("cm4", "cm4-io") for name in TREES if "2712" not in name]


def make_boot(checkout: Checkout, base: str, change: str = "true") -> tuple[int, str]:
    """Makes the folder `boot`, after `change` has run in the root's /boot/firmware."""
    checkout.run(f"mkdir -p {FIRMWARE}/overlays; cp -r overlays/rootfs/etc .build/card/root")
    files = {name: device_tree(name) for name in (DEBIAN_TREES if base == "debian" else TREES)}
    files |= dict.fromkeys(["vmlinuz-6", "initrd.img-6", "kernel8.img", "initramfs8", "cmdline.txt"], b"\n")
    files |= {"../config-6": CONFIG.encode(), "overlays/bcm2712d0.dtbo": d0_overlay()}
    files["config.txt"] = (PROJECT / "overlays/rootfs/etc/default/raspi-firmware-custom").read_bytes()
    for source in (PROJECT / "overlays/devicetree").glob("*.dts"):
        files[f"overlays/{source.stem}.dtbo"] = compiled(source.read_text())
    for name, content in files.items():
        (checkout.path / FIRMWARE / name).write_bytes(content)
    checkout.run(f"cd {FIRMWARE}; {change}")
    return checkout.try_to("image/card/boot boot", BASE=base)


@pytest.mark.parametrize(
    "base, boards",
    [
        ("raspios", "2710-rpi-3-b-plus 2711-rpi-4-b 2711-rpi-cm4 2712-rpi-5-b 2712-rpi-500 2712-rpi-cm5-cm5io"),
        ("debian", "2710-rpi-3-b-plus 2837-rpi-3-b-plus 2711-rpi-4-b 2711-rpi-400 2711-rpi-cm4-io"),
    ],
)
def test_the_files_that_an_update_carries_turn_eee_off_and_the_cm4s_usb_on(checkout, base, boards):
    assert make_boot(checkout, base) == (0, "")
    for board in boards.split():
        tree = f"boot/a/bcm{board}.dtb"
        assert {"eee-broken-1000t", "eee-broken-100tx"} < set(checkout.run(f"fdtget -p {tree} /phy").split())
        usb = checkout.run(f"fdtget -d none {tree} /usb status /usb dr_mode").split()
        assert usb == (["okay", "host"] if "cm4" in board else ["disabled", "none"])


@pytest.mark.parametrize(
    "base, change, complaint",
    [
        ("debian", "sed -i '/NFT_SOCKET/d; /MEMCG/s/^/# /' ../config-6", "lacks CONFIG_NFT_SOCKET CONFIG_MEMCG,"),
        ("debian", "sed -i /MACB/d ../config-6", ""),
        ("raspios", "sed -i /MACB/d ../config-6", "lacks CONFIG_MACB,"),
        ("debian", "rm *cm4-io.dtb", "cm4-io.dtb is missing"),
        ("debian", "fdtput -d *3-b.dtb /__symbols__ i2c1", "3-b.dtb doesn't take Bramble's overlays"),
        ("raspios", "fdtput -d *5-b.dtb /__symbols__ phy1", "5-b.dtb has no label phy1"),
        ("raspios", "cp *3-b.dtb bcm2711-rpi-cm4s.dtb; rm *500.dtb", ""),
        ("raspios", "fdtput -d *4-b.dtb /__overrides__ watchdog", "4-b.dtb lacks the parameter watchdog"),
    ],
)
def test_the_build_stops_if_the_kernel_lacks_what_its_boards_need(checkout, base, change, complaint):
    status, output = make_boot(checkout, base, change)
    assert (status != 0) == bool(complaint) and complaint in output
