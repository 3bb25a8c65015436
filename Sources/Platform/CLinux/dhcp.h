#ifndef BRAMBLE_DHCP_H
#define BRAMBLE_DHCP_H
#include "headers.h"
#include <linux/filter.h>

/* Packet socket helpers for a DHCP client that may have a different MAC address than its interface. */

/* Attaches a BPF filter that accepts only unfragmented BOOTREPLY datagrams to UDP port 68 for the MAC address `client`.
   The kernel marks frames for a second MAC address as PACKET_OTHERHOST, like those of unconfigured VLANs, so such
   frames pass only if they are addressed to `client`. */
static inline int bramble_attach_dhcp_filter(int fd, const uint8_t client[6]) {
    const uint32_t high = (uint32_t)client[0] << 24 | (uint32_t)client[1] << 16 | (uint32_t)client[2] << 8 | client[3];
    const uint32_t low = (uint32_t)client[4] << 8 | client[5];
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, SKF_AD_OFF + SKF_AD_PKTTYPE),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_OTHERHOST, 0, 4),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),             /* the frame's destination */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, high, 0, 18),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, low, 0, 16),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 12),            /* EtherType */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x0800, 0, 14),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 23),            /* protocol */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 17, 0, 12),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 20),            /* drop fragments */
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x3fff, 10, 0),
        BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 14),           /* X: length of the IP header */
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, 16),            /* destination port */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 68, 0, 7),
        BPF_STMT(BPF_LD | BPF_B | BPF_IND, 22),            /* op */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 2, 0, 5),
        BPF_STMT(BPF_LD | BPF_W | BPF_IND, 50),            /* chaddr */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, high, 0, 3),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, 54),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, low, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0x40000),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    struct sock_fprog program = {sizeof code / sizeof code[0], code};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

/* Adds a MAC address to the NIC's unicast filter until the socket is closed. */
static inline int bramble_add_hardware_address(int fd, uint32_t interface, const uint8_t address[6]) {
    struct packet_mreq request;
    memset(&request, 0, sizeof request);
    request.mr_ifindex = (int)interface;
    request.mr_type = PACKET_MR_UNICAST;
    request.mr_alen = 6;
    memcpy(request.mr_address, address, 6);
    return setsockopt(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &request, sizeof request);
}

/* Receives one frame without blocking, and returns its full length, which may exceed `capacity`. `checksum_pending` is
   set if the frame comes from this host and its UDP checksum has not been computed yet (checksum offload). */
static inline ssize_t bramble_receive_frame(int fd, void *buffer, size_t capacity, int *checksum_pending) {
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof(struct tpacket_auxdata))];
    } control;
    struct iovec iov = {buffer, capacity};
    struct msghdr message;
    memset(&message, 0, sizeof message);
    message.msg_iov = &iov;
    message.msg_iovlen = 1;
    message.msg_control = &control;
    message.msg_controllen = sizeof control;
    *checksum_pending = 0;
    ssize_t count = recvmsg(fd, &message, MSG_DONTWAIT | MSG_TRUNC);
    if (count < 0) return count;
    for (struct cmsghdr *cmsg = CMSG_FIRSTHDR(&message); cmsg; cmsg = CMSG_NXTHDR(&message, cmsg)) {
        if (cmsg->cmsg_level != SOL_PACKET || cmsg->cmsg_type != PACKET_AUXDATA) continue;
        struct tpacket_auxdata auxiliary;
        memcpy(&auxiliary, CMSG_DATA(cmsg), sizeof auxiliary);
        *checksum_pending = (auxiliary.tp_status & TP_STATUS_CSUMNOTREADY) != 0;
    }
    return count;
}

/* Enables PACKET_AUXDATA, which bramble_receive_frame needs for `checksum_pending`. */
static inline int bramble_enable_auxdata(int fd) {
    return bramble_set_option(fd, SOL_PACKET, PACKET_AUXDATA, 1);
}

#endif
