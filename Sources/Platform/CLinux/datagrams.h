#ifndef BRAMBLE_DATAGRAMS_H
#define BRAMBLE_DATAGRAMS_H
#include "headers.h"

/* Datagram sockets that report or set each datagram's interface and local address (IP_PKTINFO, IPV6_PKTINFO). */

/* setsockopt(2) for an int option. */
static inline int bramble_set_option(int fd, int level, int option, int value) {
    return setsockopt(fd, level, option, &value, sizeof value);
}

/* Returns one SK_MEMINFO_* field of a socket's SO_MEMINFO; 0 on error. */
static inline uint32_t bramble_socket_meminfo(int fd, int field) {
    uint32_t counts[SK_MEMINFO_VARS];
    socklen_t length = sizeof counts;
    memset(counts, 0, sizeof counts);
    if (getsockopt(fd, SOL_SOCKET, SO_MEMINFO, counts, &length) != 0) return 0;
    return counts[field];
}

/* Returns the number of datagrams that the kernel dropped because of the socket filter or a full receive queue. */
static inline uint32_t bramble_drop_count(int fd) { return bramble_socket_meminfo(fd, SK_MEMINFO_DROPS); }

/* Whether a socket's receive queue is more than half full. */
static inline int bramble_is_queue_half_full(int fd) {
    return bramble_socket_meminfo(fd, SK_MEMINFO_RMEM_ALLOC) > bramble_socket_meminfo(fd, SK_MEMINFO_RCVBUF) / 2;
}

/* A copy of struct in6_pktinfo, which glibc declares only with _GNU_SOURCE. */
struct bramble_in6_pktinfo {
    struct in6_addr ipi6_addr;
    uint32_t ipi6_ifindex;
};

/* An IPv4 or IPv6 socket address in a form that Swift can use without casts. `family` is AF_INET or AF_INET6,
   `interface` is an interface index, and `port` is in host byte order. */
struct bramble_endpoint {
    uint8_t address[16];
    uint32_t interface;
    uint16_t family;
    uint16_t port;
};

/* Converts an endpoint to a sockaddr, and returns its length. */
static inline socklen_t bramble_to_sockaddr(const struct bramble_endpoint *from, struct sockaddr_storage *to) {
    memset(to, 0, sizeof *to);
    if (from->family == AF_INET) {
        struct sockaddr_in *ipv4 = (struct sockaddr_in *)to;
        ipv4->sin_family = AF_INET;
        ipv4->sin_port = htons(from->port);
        memcpy(&ipv4->sin_addr, from->address, 4);
        return sizeof *ipv4;
    }
    struct sockaddr_in6 *ipv6 = (struct sockaddr_in6 *)to;
    ipv6->sin6_family = AF_INET6;
    ipv6->sin6_port = htons(from->port);
    ipv6->sin6_scope_id = from->interface;
    memcpy(&ipv6->sin6_addr, from->address, 16);
    return sizeof *ipv6;
}

/* Converts a sockaddr to an endpoint. */
static inline void bramble_from_sockaddr(const struct sockaddr_storage *from, struct bramble_endpoint *to) {
    memset(to, 0, sizeof *to);
    to->family = from->ss_family;
    if (from->ss_family == AF_INET) {
        const struct sockaddr_in *ipv4 = (const struct sockaddr_in *)from;
        memcpy(to->address, &ipv4->sin_addr, 4);
        to->port = ntohs(ipv4->sin_port);
    } else if (from->ss_family == AF_INET6) {
        const struct sockaddr_in6 *ipv6 = (const struct sockaddr_in6 *)from;
        memcpy(to->address, &ipv6->sin6_addr, 16);
        to->port = ntohs(ipv6->sin6_port);
        to->interface = ipv6->sin6_scope_id;
    }
}

static inline int bramble_bind(int fd, const struct bramble_endpoint *endpoint) {
    struct sockaddr_storage address;
    socklen_t length = bramble_to_sockaddr(endpoint, &address);
    return bind(fd, (struct sockaddr *)&address, length);
}

/* Returns a socket's bound port; -1 on error. */
static inline int bramble_local_port(int fd) {
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    if (getsockname(fd, (struct sockaddr *)&address, &length) != 0) return -1;
    if (address.ss_family == AF_INET) return ntohs(((struct sockaddr_in *)&address)->sin_port);
    return ntohs(((struct sockaddr_in6 *)&address)->sin6_port);
}

/* Receives one datagram without blocking. `destination` gets its destination address and the receiving interface.
   `hop_limit` is -1 unless IP_RECVTTL or IPV6_RECVHOPLIMIT is set. */
static inline ssize_t bramble_receive(int fd, void *buffer, size_t capacity, struct bramble_endpoint *source,
                                      struct bramble_endpoint *destination, int *hop_limit) {
    struct sockaddr_storage from;
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof(struct bramble_in6_pktinfo)) + CMSG_SPACE(sizeof(struct in_pktinfo)) +
                   CMSG_SPACE(sizeof(int))];
    } control;
    struct iovec iov = {buffer, capacity};
    struct msghdr message;
    memset(&message, 0, sizeof message);
    memset(&from, 0, sizeof from);
    message.msg_name = &from;
    message.msg_namelen = sizeof from;
    message.msg_iov = &iov;
    message.msg_iovlen = 1;
    message.msg_control = &control;
    message.msg_controllen = sizeof control;
    ssize_t count = recvmsg(fd, &message, MSG_DONTWAIT);
    if (count < 0) return count;
    *hop_limit = -1;
    bramble_from_sockaddr(&from, source);
    memset(destination, 0, sizeof *destination);
    destination->family = from.ss_family;
    for (struct cmsghdr *cmsg = CMSG_FIRSTHDR(&message); cmsg; cmsg = CMSG_NXTHDR(&message, cmsg)) {
        if (cmsg->cmsg_level == IPPROTO_IP && cmsg->cmsg_type == IP_PKTINFO) {
            struct in_pktinfo info;
            memcpy(&info, CMSG_DATA(cmsg), sizeof info);
            memcpy(destination->address, &info.ipi_addr, 4);
            destination->interface = (uint32_t)info.ipi_ifindex;
        } else if (cmsg->cmsg_level == IPPROTO_IPV6 && cmsg->cmsg_type == IPV6_PKTINFO) {
            struct bramble_in6_pktinfo info;
            memcpy(&info, CMSG_DATA(cmsg), sizeof info);
            memcpy(destination->address, &info.ipi6_addr, 16);
            destination->interface = (uint32_t)info.ipi6_ifindex;
        } else if ((cmsg->cmsg_level == IPPROTO_IP && cmsg->cmsg_type == IP_TTL) ||
                   (cmsg->cmsg_level == IPPROTO_IPV6 && cmsg->cmsg_type == IPV6_HOPLIMIT)) {
            memcpy(hop_limit, CMSG_DATA(cmsg), sizeof *hop_limit);
        }
    }
    return count;
}

/* Sends one datagram without blocking. `origin` sets the source address and the outgoing interface. The kernel chooses
   if it is NULL, or for a field that is zero. */
static inline ssize_t bramble_send(int fd, const void *bytes, size_t count, const struct bramble_endpoint *to,
                                   const struct bramble_endpoint *origin) {
    struct sockaddr_storage address;
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof(struct bramble_in6_pktinfo))];
    } control;
    struct iovec iov = {(void *)bytes, count};
    struct msghdr message;
    memset(&message, 0, sizeof message);
    memset(&control, 0, sizeof control);
    message.msg_name = &address;
    message.msg_namelen = bramble_to_sockaddr(to, &address);
    message.msg_iov = &iov;
    message.msg_iovlen = 1;
    if (origin) {
        message.msg_control = &control;
        if (to->family == AF_INET) {
            struct in_pktinfo info;
            memset(&info, 0, sizeof info);
            info.ipi_ifindex = (int)origin->interface;
            memcpy(&info.ipi_spec_dst, origin->address, 4);
            message.msg_controllen = CMSG_SPACE(sizeof info);
            struct cmsghdr *cmsg = CMSG_FIRSTHDR(&message);
            cmsg->cmsg_level = IPPROTO_IP;
            cmsg->cmsg_type = IP_PKTINFO;
            cmsg->cmsg_len = CMSG_LEN(sizeof info);
            memcpy(CMSG_DATA(cmsg), &info, sizeof info);
        } else {
            struct bramble_in6_pktinfo info;
            memset(&info, 0, sizeof info);
            info.ipi6_ifindex = origin->interface;
            memcpy(&info.ipi6_addr, origin->address, 16);
            message.msg_controllen = CMSG_SPACE(sizeof info);
            struct cmsghdr *cmsg = CMSG_FIRSTHDR(&message);
            cmsg->cmsg_level = IPPROTO_IPV6;
            cmsg->cmsg_type = IPV6_PKTINFO;
            cmsg->cmsg_len = CMSG_LEN(sizeof info);
            memcpy(CMSG_DATA(cmsg), &info, sizeof info);
        }
    }
    return sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* Joins or leaves a multicast group on `group->interface`. */
static inline int bramble_set_membership(int fd, const struct bramble_endpoint *group, int join) {
    if (group->family == AF_INET) {
        struct ip_mreqn request;
        memset(&request, 0, sizeof request);
        memcpy(&request.imr_multiaddr, group->address, 4);
        request.imr_ifindex = (int)group->interface;
        return setsockopt(fd, IPPROTO_IP, join ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP, &request, sizeof request);
    }
    struct ipv6_mreq request;
    memset(&request, 0, sizeof request);
    memcpy(&request.ipv6mr_multiaddr, group->address, 16);
    request.ipv6mr_interface = group->interface;
    return setsockopt(fd, IPPROTO_IPV6, join ? IPV6_JOIN_GROUP : IPV6_LEAVE_GROUP, &request, sizeof request);
}

static inline int bramble_join_group(int fd, const struct bramble_endpoint *group) {
    return bramble_set_membership(fd, group, 1);
}

static inline int bramble_leave_group(int fd, const struct bramble_endpoint *group) {
    return bramble_set_membership(fd, group, 0);
}

#endif
