// Runs one test, and appends its CPU time to the file that CPU_TIMES names. cargo-nextest measures only
// wall time, which says little about a test that waits, or that shares two cores with three others.
//
// The time includes all processes that the test has started. A shell's `time` would miss most of a
// browser: a process counts only for the parent that waits for it, and a killed parent waits for none.

#include <stdio.h>
#include <stdlib.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static double seconds(struct timeval time) { return time.tv_sec + time.tv_usec / 1e6; }

static void record() {
  const char *path = getenv("CPU_TIMES");
  const char *binary = getenv("NEXTEST_BINARY_ID");
  const char *test = getenv("NEXTEST_TEST_NAME");
  // The runner also starts each binary to list its tests.
  if (!path || !binary || !test) return;
  struct rusage usage;
  getrusage(RUSAGE_CHILDREN, &usage);
  FILE *file = fopen(path, "a");
  if (!file) {
    perror(path);
    return;
  }
  fprintf(file, "%.2f %s %s\n", seconds(usage.ru_utime) + seconds(usage.ru_stime), binary, test);
  fclose(file);
}

int main(int count, char **arguments) {
  if (count < 2) {
    fputs("usage: cpu_time PROGRAM [ARGUMENT...]\n", stderr);
    return 2;
  }
  // Orphans of the test become children of this process.
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  pid_t test = fork();
  if (test == 0) execvp(arguments[1], arguments + 1);
  if (test <= 0) {
    perror(arguments[1]);
    return 127;
  }

  int status;
  pid_t ended;
  do ended = wait(&status);
  while (ended != test && ended != -1);
  if (ended == -1) {
    perror("wait");
    return 127;
  }
  // A process that the test has just killed needs a moment to end. One that lives on is not counted.
  for (int waited_ms = 0; waited_ms < 50 && (ended = waitpid(-1, nullptr, WNOHANG)) != -1;) {
    if (ended == 0) {
      usleep(1000);
      waited_ms++;
    }
  }
  record();

  if (WIFSIGNALED(status)) raise(WTERMSIG(status));
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
