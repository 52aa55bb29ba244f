/* Preloaded into user-mode Linux, so that a second of the guest lasts SLOWDOWN seconds. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>

#define SECOND_NS 1000000000L

static __typeof__(clock_gettime) *real_gettime;
static __typeof__(timer_settime) *real_settime;

__attribute__((constructor)) static void find_functions(void) {
  real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  real_settime = dlsym(RTLD_NEXT, "timer_settime");
}

static struct timespec scale(struct timespec time, long factor, long divisor) {
  long ns = (time.tv_sec * SECOND_NS + time.tv_nsec) * factor / divisor;
  return (struct timespec){ ns / SECOND_NS, ns % SECOND_NS };
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = real_gettime(clock, time);
  if (clock == CLOCK_MONOTONIC) *time = scale(*time, 1, SLOWDOWN);
  return result;
}

int timer_settime(timer_t timer, int flags, const struct itimerspec *wanted, struct itimerspec *old) {
  struct itimerspec slow = { scale(wanted->it_interval, SLOWDOWN, 1), scale(wanted->it_value, SLOWDOWN, 1) };
  return real_settime(timer, flags, &slow, old);
}
