"""The button and `bramble reboot` during an update."""

import contextlib

import pytest
from harness.button import Button
from harness.cluster_settings import SHARED, run
from harness.system_helper import Helper
from lab import Lab
from updates.card import cards
from updates.cluster import order, phases, start, update, wait_state


def test_no_node_switches_off_while_one_installs():
    with Lab(3, SHARED) as lab, cards(lab) as all_cards, contextlib.ExitStack() as stack:
        buttons = [stack.enter_context(Button(node)) for node in lab.nodes]
        helpers = [stack.enter_context(Helper(node)) for node in lab.nodes]
        for card, helper in zip(all_cards, helpers, strict=True):
            card.install_time = 20
            environment = {**card.node.environment(), "BRAMBLE_HELPER": helper.path}
            card.node.environment = environment.copy
        start(lab, all_cards)
        order(lab.nodes[0], "2.0")
        lab.wait_until(lambda: any(card.sent("install") for card in all_cards), "a card installs")
        idle = next(index for index, card in enumerate(all_cards) if not card.sent("install"))

        for button in buttons:
            button.set(True)
        lab.wait_until(lambda: all("held during an update" in node.log() for node in lab.nodes), "each refuses")
        for button in buttons:
            button.set(False)
        lab.stays_true(lambda: not any(helper.commands for helper in helpers), "all stay on", seconds=2)

        update(lab.nodes[0], "cancel")
        wait_state(lab, "cancelled", lab.nodes[idle])
        buttons[idle].set(True)
        lab.wait_until(lambda: lab.nodes[idle].status().signal == "button_held", "a hold counts again")
        buttons[idle].set(False)
        lab.wait_until(lambda: helpers[idle].commands == ["poweroff"], "it switches off")


@pytest.mark.short
def test_a_restart_says_that_it_interrupts_the_update():
    with Lab(2, SHARED) as lab, cards(lab) as all_cards, contextlib.ExitStack() as stack:
        for card in all_cards:
            card.install_time = 20
            helper = stack.enter_context(Helper(card.node))
            card.node.environment = {**card.node.environment(), "BRAMBLE_HELPER": helper.path}.copy
        start(lab, all_cards)
        order(lab.nodes[0], "2.0")
        busy = lab.wait_until(lambda: next((card.node for card in all_cards if card.sent("install")), None), "install")
        (other,) = [node for node in lab.nodes if node is not busy]
        lab.wait_until(lambda: phases(other)[busy.name] == "installing", "the other node knows it")
        said = " ".join(run(other, "reboot", busy.name, "--yes").stdout.split())
        assert "This interrupts its update" in said and "stays out of service" not in said
