#ifndef BRAMBLE_PROCESSES_H
#define BRAMBLE_PROCESSES_H
#include "headers.h"
#include "threads.h"
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

/* Programs of the user's, started with nothing of ours but what is handed to them. */

/* Shown by glibc to GNU sources only. */
#ifndef POSIX_SPAWN_SETSID
#define POSIX_SPAWN_SETSID 0x80
#endif

/* Starts a program in a session of its own: standard input is /dev/null, output and errors go to `output`, every other
   descriptor is closed; signals and scheduling are as a program expects them; the directory is /. 0, or an error
   number, also when the program is not there or cannot be executed. */
static inline int bramble_spawn(pid_t *child, const char *path, char *const arguments[], char *const environment[],
                                int output) {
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
    if (code == 0) code = posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    if (code == 0) code = posix_spawn_file_actions_adddup2(&files, output, 1);
    if (code == 0) code = posix_spawn_file_actions_adddup2(&files, output, 2);
    if (code == 0) code = posix_spawn_file_actions_addclosefrom_np(&files, 3);
    if (code == 0) code = posix_spawn_file_actions_addchdir_np(&files, "/");
    if (code == 0) code = posix_spawn(child, path, &files, &attributes, arguments, environment);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return code;
}

/* Both ends close on exec from the start. */
static inline int bramble_pipe(int ends[2]) { return (int)syscall(SYS_pipe2, ends, O_CLOEXEC); }

/* A descriptor that becomes readable when the child has ended; -1 where the kernel has none (before 5.3). */
static inline int bramble_pidfd_open(pid_t child) {
#ifdef SYS_pidfd_open
    return (int)syscall(SYS_pidfd_open, child, 0);
#else
    errno = ENOSYS;
    return -1;
#endif
}

/* Whether the child has ended and has not been reaped: its number, and that of its group, are still its own. */
static inline int bramble_has_exited(pid_t child) {
    siginfo_t info;
    memset(&info, 0, sizeof info);
    return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == child;
}

/* Looks whether the child has ended: 1 with its exit code or the signal that ended it (the other is -1), 0 if it runs,
   -1 when there is no such child. */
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

/* Whether the calling thread has no capability, and gets none by executing a plain program: as root it would. */
static inline int bramble_has_no_capabilities(void) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct data[2];
    memset(data, 0, sizeof data);
    if (syscall(SYS_capget, &header, data) != 0 || (data[0].permitted | data[1].permitted) != 0) return 0;
    return (geteuid() != 0 && getuid() != 0) || prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
}

/* What decides over files: whose credentials, and which capabilities beside them. */
struct bramble_file_credentials {
    uid_t user;
    gid_t group;
    int group_count;
    gid_t groups[256];
    struct __user_cap_data_struct capabilities[2];
};

/* Notes the calling thread's credentials over files. 0, or -1 with errno. */
static inline int bramble_get_file_credentials(struct bramble_file_credentials *credentials) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    credentials->user = geteuid();
    credentials->group = getegid();
    credentials->group_count = (int)syscall(SYS_getgroups, 256, credentials->groups);
    return credentials->group_count < 0 ? -1 : (int)syscall(SYS_capget, &header, credentials->capabilities);
}

/* Gives the calling thread these, and leaves other threads theirs. 0, or -1 with errno: then it may have some of both. */
static inline int bramble_set_file_credentials(const struct bramble_file_credentials *credentials) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    syscall(SYS_setfsuid, 0); /* only root may change the groups */
    if (syscall(SYS_setgroups, (size_t)credentials->group_count, credentials->groups) != 0) return -1;
    syscall(SYS_setfsgid, credentials->group);
    syscall(SYS_setfsuid, credentials->user);
    return (int)syscall(SYS_capset, &header, credentials->capabilities);
}

/* Takes out what passes over permissions. */
static inline void bramble_clear_dac_override(struct bramble_file_credentials *credentials) {
    credentials->capabilities[0].effective &= ~(1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH);
}

/* The calling thread, and whatever it starts, has no capability from now on and gets none by executing anything, as
   root neither. Where capset is refused, an ordinary user's thread keeps its own, and what it starts has none. Other
   threads keep theirs. 0, or an error number: then what it starts may have some still.

   In a process whose memory is locked, a thread without CAP_IPC_LOCK gets new memory only as far as RLIMIT_MEMLOCK goes:
   the limit is lifted first, and where it may not be, that one capability stays. */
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
    /* What an ordinary user executes has the ambient capabilities and no others: capabilities(7). */
    int is_unprivileged = geteuid() != 0 && getuid() != 0;
    return (inherits_none && is_unprivileged) || bramble_has_no_capabilities() ? 0 : error;
}

#endif
