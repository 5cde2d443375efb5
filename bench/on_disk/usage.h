// What a worker of the benchmark has used, and how it reports its figures.

#pragma once

#include <ctime>
#include <fstream>
#include <iostream>

#include "engine/base/clock.h"

namespace bench {

inline double MicrosNow() {
  return std::chrono::duration<double, std::micro>(engine::SystemClock().SinceBoot()).count();
}

// It counts all threads of the process, also while they are in the kernel.
inline double ProcessorMicros() {
  timespec time = {};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

inline void PrintFigure(std::string_view name, double figure) {
  std::cout << name << " " << std::fixed << figure << "\n" << std::flush;
}

// The peak that getrusage reports would include that of the parent.
inline void PrintUsageOfProcess() {
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word && word != "VmHWM:";) {
  }
  double kilobytes = 0;
  status >> kilobytes;
  PrintFigure("processor", ProcessorMicros());
  PrintFigure("megabytes", kilobytes / 1024);
}

}  // namespace bench
