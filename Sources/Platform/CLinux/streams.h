#ifndef BRAMBLE_STREAMS_H
#define BRAMBLE_STREAMS_H
#include "datagrams.h"

/* TCP. */

/* Accepts a connection as a non-blocking socket. `source` gets the peer's address. */
static inline int bramble_accept_from(int fd, struct bramble_endpoint *source) {
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    memset(&address, 0, sizeof address);
    int accepted = (int)syscall(SYS_accept4, fd, &address, &length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (accepted >= 0) bramble_from_sockaddr(&address, source);
    return accepted;
}

static inline int bramble_connect(int fd, const struct bramble_endpoint *to) {
    struct sockaddr_storage address;
    socklen_t length = bramble_to_sockaddr(to, &address);
    return connect(fd, (struct sockaddr *)&address, length);
}

static inline int bramble_local_endpoint(int fd, struct bramble_endpoint *local) {
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    memset(&address, 0, sizeof address);
    if (getsockname(fd, (struct sockaddr *)&address, &length) != 0) return -1;
    bramble_from_sockaddr(&address, local);
    return 0;
}

/* Whether a socket is connected. */
static inline int bramble_is_connected(int fd) {
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    return getpeername(fd, (struct sockaddr *)&address, &length) == 0;
}

/* Enables TCP keepalive: three probes, `interval` seconds apart, after `idle` seconds without traffic. Unacknowledged
   data times out after the same total time. */
static inline void bramble_enable_keepalive(int fd, int idle, int interval) {
    bramble_set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    bramble_set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, idle);
    bramble_set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, interval);
    bramble_set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
    bramble_set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, (idle + 3 * interval) * 1000);
}

/* Returns the number of queued bytes that the peer has not acknowledged; -1 on error. */
static inline int bramble_unacked_bytes(int fd) {
    int count = -1;
    return ioctl(fd, SIOCOUTQ, &count) == 0 ? count : -1;
}

/* Returns the number of queued bytes that have not been transmitted; -1 on error. */
static inline int bramble_unsent_bytes(int fd) {
    int count = -1;
    return ioctl(fd, SIOCOUTQNSD, &count) == 0 ? count : -1;
}

/* Returns the number of acknowledged segments, including by SACK (tcpi_delivered, Linux 4.18); -1 if unavailable. The
   field is read by offset, because glibc's struct tcp_info lacks it and conflicts with the kernel's. */
static inline long long bramble_delivered_segments(int fd) {
    unsigned char info[256];
    uint32_t count;
    socklen_t length = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, &length) != 0 || length < 192 + sizeof count) return -1;
    memcpy(&count, info + 192, sizeof count);
    return count;
}

/* Returns and clears a socket's pending error (SO_ERROR); 0 if there is none. */
static inline int bramble_take_socket_error(int fd) {
    int error = 0;
    socklen_t length = sizeof error;
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length) == 0 ? error : errno;
}

#endif
