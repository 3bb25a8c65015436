"""A Wi-Fi access point on a card's second simulated radio."""

PASSPHRASE = "correct horse battery"
# An access point in a namespace of its own, on the second of two radios.
ACCESS_POINT = f"""
printf 'network={{\\n ssid="Home"\\n mode=2\\n frequency=2412\\n key_mgmt=WPA-PSK\\n\
 proto=RSN\\n pairwise=CCMP\\n psk="{PASSPHRASE}"\\n}}\\n' >/run/ap.conf
modprobe mac80211_hwsim radios=2
ip netns add ap
iw phy "$(cat /sys/class/net/wlan1/phy80211/name)" set netns name ap
ip netns exec ap wpa_supplicant -B -i wlan1 -c /run/ap.conf
ip netns exec ap ip address add 10.78.0.1/24 dev wlan1
"""
