/*
 * Shifts the system clock of a machine's programs by the seconds in /run/clock-offset, and leaves monotonic clocks alone.
 * libfaketime needs a variable for that, and roles inherit no environment.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *offset = MAP_FAILED;
static int (*read_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void load(void) {
  if (read_clock) return;
  read_clock = dlsym(RTLD_NEXT, "clock_gettime");
  int file = open("/run/clock-offset", O_RDONLY);
  if (file < 0) return;
  offset = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  load(); /* The constructor of another library may come first. */
  int result = read_clock(clock, now);
  if (offset != MAP_FAILED && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *offset;
  return result;
}

int gettimeofday(struct timeval *result, void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  TIMESPEC_TO_TIMEVAL(result, &now);
  return 0;
}

time_t time(time_t *result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (result) *result = now.tv_sec;
  return now.tv_sec;
}
