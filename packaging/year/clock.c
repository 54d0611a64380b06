// Library for LD_PRELOAD that adds an offset to the time of day. The monotonic clock does not change.
//
// The offset is a 64-bit number of seconds in the file that CLOCK_OFFSET_FILE names. Unlike with libfaketime, all processes see a
// change at the same instant, and so do programs in Go, such as pebble.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

// Deadlines after 2001 are times of day. Earlier ones belong to the monotonic clock.
#define TIME_OF_DAY_MIN 1000000000

static const volatile int64_t *offset;
static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

// Constructors of other libraries can ask for the time before ours has run.
static void initialize(void) {
  if (offset != NULL) {
    return;
  }
  const char *path = getenv("CLOCK_OFFSET_FILE");
  int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  void *mapped = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) {
    perror("cannot map CLOCK_OFFSET_FILE");
    _exit(78);
  }
  close(file);
  real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
  offset = mapped;
}

static int shifted_time(clockid_t clock, struct timespec *now) {
  initialize();
  int result = real_clock_gettime(clock, now);
  if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
    now->tv_sec += *offset;
  }
  return result;
}

int clock_gettime(clockid_t clock, struct timespec *now) { return shifted_time(clock, now); }

int gettimeofday(struct timeval *restrict result, void *restrict zone) {
  (void)zone;
  struct timespec now;
  shifted_time(CLOCK_REALTIME, &now);
  TIMESPEC_TO_TIMEVAL(result, &now);
  return 0;
}

time_t time(time_t *result) {
  struct timespec now;
  shifted_time(CLOCK_REALTIME, &now);
  if (result != NULL) {
    *result = now.tv_sec;
  }
  return now.tv_sec;
}

// RocksDB waits until times of day, which the kernel compares with its own clock.
int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex, const struct timespec *restrict until) {
  initialize();
  struct timespec real = *until;
  if (real.tv_sec > TIME_OF_DAY_MIN) {
    real.tv_sec -= *offset;
  }
  return real_timedwait(condition, mutex, &real);
}

// Returns a copy of the symbol tables of the vDSO in which clock_gettime is ours. All other symbols lead to the original.
static char *copy_of_vdso(const char *vdso) {
  const ElfW(Ehdr) *header = (const void *)vdso;
  size_t size = header->e_shoff + header->e_shnum * sizeof(ElfW(Shdr));
  char *copy = memcpy(malloc(size), vdso, size);
  const ElfW(Shdr) *sections = (const void *)(copy + header->e_shoff);
  for (const ElfW(Shdr) *table = sections; table < sections + header->e_shnum; table++) {
    if (table->sh_type != SHT_DYNSYM) {
      continue;
    }
    const char *names = copy + sections[table->sh_link].sh_offset;
    ElfW(Sym) *symbols = (void *)(copy + table->sh_offset);
    for (ElfW(Sym) *each = symbols; each < symbols + table->sh_size / sizeof *each; each++) {
      uintptr_t target = strstr(names + each->st_name, "clock_gettime") ? (uintptr_t)shifted_time : (uintptr_t)vdso + each->st_value;
      each->st_value = target - (uintptr_t)copy;
    }
  }
  return copy;
}

// Go bypasses the C library. It finds the vDSO of the kernel in the auxiliary vector, which follows the environment.
__attribute__((constructor)) static void start(int count, char **arguments, char **environment) {
  (void)count;
  (void)arguments;
  initialize();
  while (*environment++ != NULL) {
  }
  for (ElfW(auxv_t) *entry = (void *)environment; entry->a_type != AT_NULL; entry++) {
    if (entry->a_type == AT_SYSINFO_EHDR) {
      entry->a_un.a_val = (uintptr_t)copy_of_vdso((const char *)entry->a_un.a_val);
    }
  }
}
