// A test with a folder of its own, which is removed afterwards.

#ifndef HARNESS_DRIVER_DRILL_TESTING_IN_FOLDER_H_
#define HARNESS_DRIVER_DRILL_TESTING_IN_FOLDER_H_

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

namespace holdfast::driver {

class InFolder : public testing::Test {
 protected:
  void SetUp() override {
    std::string folder = std::filesystem::canonical(std::filesystem::temp_directory_path()) / "holdfast-test-XXXXXX";
    ASSERT_NE(mkdtemp(folder.data()), nullptr);
    folder_ = folder;
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  std::filesystem::path At(const std::string& path) const { return folder_ / path; }
  void Write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(At(path).parent_path());
    std::ofstream(At(path)) << text;
  }
  std::string Read(const std::string& path) const {
    std::ifstream file(At(path));
    return {std::istreambuf_iterator<char>(file), {}};
  }

 private:
  std::filesystem::path folder_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_TESTING_IN_FOLDER_H_
