#ifndef BRAMBLE_UNIXSOCKETS_H
#define BRAMBLE_UNIXSOCKETS_H
#include "headers.h"

/* Unix sockets. */

/* Fills in a sockaddr_un. Returns 0, or -1 with ENAMETOOLONG if the path does not fit. */
static inline int bramble_unix_address(const char *path, struct sockaddr_un *address) {
    memset(address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    if (strlen(path) >= sizeof address->sun_path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    strcpy(address->sun_path, path);
    return 0;
}

static inline int bramble_bind_unix(int fd, const char *path) {
    struct sockaddr_un address;
    if (bramble_unix_address(path, &address) != 0) return -1;
    return bind(fd, (struct sockaddr *)&address, sizeof address);
}

static inline int bramble_connect_unix(int fd, const char *path) {
    struct sockaddr_un address;
    if (bramble_unix_address(path, &address) != 0) return -1;
    return connect(fd, (struct sockaddr *)&address, sizeof address);
}

static inline int bramble_accept(int fd) {
    return (int)syscall(SYS_accept4, fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

/* Sends bytes without blocking, and passes the descriptor `passed_fd` (SCM_RIGHTS) unless it is -1. */
static inline ssize_t bramble_send_with_fd(int fd, const void *bytes, size_t count, int passed_fd) {
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof(int))];
    } control;
    struct iovec iov = {(void *)bytes, count};
    struct msghdr message;
    memset(&message, 0, sizeof message);
    memset(&control, 0, sizeof control);
    message.msg_iov = &iov;
    message.msg_iovlen = 1;
    if (passed_fd >= 0) {
        message.msg_control = &control;
        message.msg_controllen = sizeof control;
        struct cmsghdr *cmsg = CMSG_FIRSTHDR(&message);
        cmsg->cmsg_level = SOL_SOCKET;
        cmsg->cmsg_type = SCM_RIGHTS;
        cmsg->cmsg_len = CMSG_LEN(sizeof passed_fd);
        memcpy(CMSG_DATA(cmsg), &passed_fd, sizeof passed_fd);
    }
    return sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* Receives bytes without blocking. `passed_fd` gets the descriptor that came with them, or -1. The kernel closes any
   further descriptors. */
static inline ssize_t bramble_receive_with_fd(int fd, void *buffer, size_t capacity, int *passed_fd) {
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof(int))];
    } control;
    struct iovec iov = {buffer, capacity};
    struct msghdr message;
    memset(&message, 0, sizeof message);
    message.msg_iov = &iov;
    message.msg_iovlen = 1;
    message.msg_control = &control;
    message.msg_controllen = CMSG_LEN(sizeof(int));
    *passed_fd = -1;
    ssize_t count = recvmsg(fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (count < 0) return count;
    for (struct cmsghdr *cmsg = CMSG_FIRSTHDR(&message); cmsg; cmsg = CMSG_NXTHDR(&message, cmsg)) {
        if (cmsg->cmsg_level != SOL_SOCKET || cmsg->cmsg_type != SCM_RIGHTS) continue;
        if (cmsg->cmsg_len == CMSG_LEN(sizeof(int))) memcpy(passed_fd, CMSG_DATA(cmsg), sizeof(int));
    }
    return count;
}

/* Returns 1 if the path is a socket, 0 for another file type, or -1 with errno. `device` and `inode` identify the
   file. */
static inline int bramble_is_socket(const char *path, uint64_t *device, uint64_t *inode) {
    struct stat status;
    if (lstat(path, &status) != 0) return -1;
    *device = status.st_dev;
    *inode = status.st_ino;
    return S_ISSOCK(status.st_mode) ? 1 : 0;
}

#endif
