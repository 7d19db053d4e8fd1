// Makes the mistake that its argument names. With it, reports_test.py shows that each kind of report fails a test.

#include <climits>
#include <string_view>
#include <thread>

int main(int argc, char** argv) {
  const std::string_view mistake = argc == 2 ? argv[1] : "";
  if (mistake == "overflow") {
    volatile int largest = INT_MAX;
    largest = largest + argc;
  }
  if (mistake == "use-after-free") {
    int* volatile freed = new int(0);
    delete freed;
    return *freed;
  }
  // The stack of a thread that has ended can't keep the pointer.
  if (mistake == "leak") std::thread([] { [[maybe_unused]] int* volatile lost = new int(0); }).join();
  return 0;
}
