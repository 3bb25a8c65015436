#ifndef BRAMBLE_PROCESSES_H
#define BRAMBLE_PROCESSES_H
#include "headers.h"
#include "threads.h"
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

/* Child processes, file credentials and capabilities. */

/* glibc defines this only with _GNU_SOURCE. */
#ifndef POSIX_SPAWN_SETSID
#define POSIX_SPAWN_SETSID 0x80
#endif

/* Starts a program in a new session, with default signal handling and scheduling, and / as its working directory. It
   gets `input` (-1 for /dev/null), `output`, `errors` and `extra` (-1 for none) as its descriptors 0 to 3, and all others
   are closed. Returns 0 or an errno, also if the program is missing or not executable. */
static inline int bramble_spawn(pid_t *child, const char *path, char *const arguments[], char *const environment[],
                                int input, int output, int errors, int extra) {
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t files;
    struct sched_param default_priority;
    sigset_t none, all;
    int code = posix_spawnattr_init(&attributes);
    if (code != 0) return code;
    code = posix_spawn_file_actions_init(&files);
    if (code != 0) {
        posix_spawnattr_destroy(&attributes);
        return code;
    }
    memset(&default_priority, 0, sizeof default_priority);
    sigemptyset(&none);
    sigfillset(&all);
    if (code == 0) code = posix_spawnattr_setsigmask(&attributes, &none);
    if (code == 0) code = posix_spawnattr_setsigdefault(&attributes, &all);
    if (code == 0) code = posix_spawnattr_setschedpolicy(&attributes, SCHED_OTHER);
    if (code == 0) code = posix_spawnattr_setschedparam(&attributes, &default_priority);
    if (code == 0)
        code = posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK |
                                                         POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSCHEDULER);
    if (code == 0 && input < 0) code = posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    if (code == 0 && input >= 0) code = posix_spawn_file_actions_adddup2(&files, input, 0);
    if (code == 0) code = posix_spawn_file_actions_adddup2(&files, output, 1);
    if (code == 0) code = posix_spawn_file_actions_adddup2(&files, errors, 2);
    if (code == 0 && extra >= 0) code = posix_spawn_file_actions_adddup2(&files, extra, 3);
    if (code == 0) code = posix_spawn_file_actions_addclosefrom_np(&files, extra >= 0 ? 4 : 3);
    if (code == 0) code = posix_spawn_file_actions_addchdir_np(&files, "/");
    if (code == 0) code = posix_spawn(child, path, &files, &attributes, arguments, environment);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return code;
}

/* Creates a pipe with O_CLOEXEC set atomically on both ends. */
static inline int bramble_pipe(int ends[2]) { return (int)syscall(SYS_pipe2, ends, O_CLOEXEC); }

/* Opens a descriptor that becomes readable when the child exits; -1 on error, as on kernels before 5.3. */
static inline int bramble_pidfd_open(pid_t child) {
#ifdef SYS_pidfd_open
    return (int)syscall(SYS_pidfd_open, child, 0);
#else
    errno = ENOSYS;
    return -1;
#endif
}

/* Whether the child has exited or doesn't exist. It is not reaped, so its PID and process group ID can't be reused
   yet. */
static inline int bramble_has_exited(pid_t child) {
    siginfo_t info;
    memset(&info, 0, sizeof info);
    return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == child;
}

/* Reaps the child without blocking. Returns 1 if it has terminated, with either `code` or `signal_number` set and the
   other -1. Returns 0 if it is running, and -1 if there is no such child. */
static inline int bramble_reap(pid_t child, int *code, int *signal_number) {
    int status = 0;
    pid_t reaped;
    do {
        reaped = waitpid(child, &status, WNOHANG);
    } while (reaped < 0 && errno == EINTR);
    if (reaped <= 0) return (int)reaped;
    *code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    *signal_number = WIFSIGNALED(status) ? WTERMSIG(status) : -1;
    return 1;
}

/* Whether the calling thread has no capabilities and would gain none by executing an ordinary program. Root gains them
   unless no_new_privs is set. */
static inline int bramble_has_no_capabilities(void) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct data[2];
    memset(data, 0, sizeof data);
    if (syscall(SYS_capget, &header, data) != 0 || (data[0].permitted | data[1].permitted) != 0) return 0;
    return (geteuid() != 0 && getuid() != 0) || prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
}

/* The user, groups and capabilities that the kernel checks for a thread's file access. */
struct bramble_file_credentials {
    uid_t user;
    gid_t group;
    int group_count;
    gid_t groups[256];
    struct __user_cap_data_struct capabilities[2];
};

/* Reads the calling thread's file credentials. Returns 0, or -1 with errno. */
static inline int bramble_get_file_credentials(struct bramble_file_credentials *credentials) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    credentials->user = geteuid();
    credentials->group = getegid();
    credentials->group_count = (int)syscall(SYS_getgroups, 256, credentials->groups);
    return credentials->group_count < 0 ? -1 : (int)syscall(SYS_capget, &header, credentials->capabilities);
}

/* Sets the file credentials of the calling thread only. Returns 0, or -1 with errno; a failure may leave them partly
   changed. */
static inline int bramble_set_file_credentials(const struct bramble_file_credentials *credentials) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    syscall(SYS_setfsuid, 0); /* only root may change the groups */
    if (syscall(SYS_setgroups, (size_t)credentials->group_count, credentials->groups) != 0) return -1;
    syscall(SYS_setfsgid, credentials->group);
    syscall(SYS_setfsuid, credentials->user);
    return (int)syscall(SYS_capset, &header, credentials->capabilities);
}

/* Clears the effective capabilities that bypass file permissions. */
static inline void bramble_clear_dac_override(struct bramble_file_credentials *credentials) {
    credentials->capabilities[0].effective &= ~(1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH);
}

/* Permanently drops the capabilities of the calling thread and of all programs that it starts, even as root. Other
   threads keep theirs. If capset is denied to an unprivileged user, the thread keeps its own, but its programs get
   none. Returns 0, or an errno if its programs may still get some.

   With locked memory, a thread without CAP_IPC_LOCK can allocate only up to RLIMIT_MEMLOCK. So the limit is lifted
   first, and if that is denied, CAP_IPC_LOCK is kept. */
static inline int bramble_drop_capabilities(void) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct kept[2];
    const struct rlimit unlimited = {RLIM_INFINITY, RLIM_INFINITY};
    int lifted = bramble_is_memlock_unlimited() || setrlimit(RLIMIT_MEMLOCK, &unlimited) == 0;
    memset(kept, 0, sizeof kept);
    if (!lifted && bramble_has_capability(CAP_IPC_LOCK))
        kept[CAP_IPC_LOCK >> 5].permitted = kept[CAP_IPC_LOCK >> 5].effective = 1u << (CAP_IPC_LOCK & 31);
    int inherits_none = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
        (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) == 0 || errno == EINVAL);
    if (inherits_none && syscall(SYS_capset, &header, kept) == 0) return 0;
    int error = errno;
    /* A program that an unprivileged user executes gets only the ambient capabilities: capabilities(7). */
    int is_unprivileged = geteuid() != 0 && getuid() != 0;
    return (inherits_none && is_unprivileged) || bramble_has_no_capabilities() ? 0 : error;
}

#endif
