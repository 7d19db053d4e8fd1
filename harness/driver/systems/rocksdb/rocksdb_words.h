// The text of the server's commands, and its settings.
//
// A command is a line of words. In a word, %XX stands for a byte and a lone % for nothing, and "ab*3" means "ababab".

#ifndef HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_WORDS_H_
#define HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_WORDS_H_

#include <rocksdb/status.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <functional>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#define ROCKSDB_SINCE(major, minor) (ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= (major)*100 + (minor))

namespace holdfast::rocks {

// Ends a command. The server turns it into the reply.
struct Failure {
  rocksdb::Status status;
};

inline void Check(const rocksdb::Status& status) {
  if (!status.ok()) throw Failure{status};
}

[[noreturn]] inline void Refuse(const std::string& reason) { throw Failure{rocksdb::Status::InvalidArgument(reason)}; }

inline rocksdb::Status StatusOf(const std::function<void()>& work) {
  try {
    work();
    return rocksdb::Status::OK();
  } catch (const Failure& failure) {
    return failure.status;
  } catch (const std::filesystem::filesystem_error& error) {
    return rocksdb::Status::IOError(error.what());
  } catch (const std::logic_error& error) {
    return rocksdb::Status::InvalidArgument("a number is wrong", error.what());
  }
}

inline std::string Escaped(const std::string& bytes) {
  constexpr char kDigits[] = "0123456789ABCDEF";
  std::string word(3 * bytes.size(), '%');
  char* out = word.data();
  for (const unsigned char c : bytes) {
    if (c > ' ' && c < 127 && c != '%' && c != '*') {
      *out++ = static_cast<char>(c);
    } else {
      out[1] = kDigits[c / 16];
      out[2] = kDigits[c % 16];
      out += 3;
    }
  }
  word.resize(out - word.data());
  return word.empty() ? "%" : word;
}

inline std::string Unescaped(const std::string& word) {
  const size_t star = std::min(word.find('*'), word.size());
  std::string once;
  for (size_t i = 0; i < star && word != "%"; ++i) {
    once += word[i] == '%' ? static_cast<char>(std::stoi(word.substr(i + 1, 2), nullptr, 16)) : word[i];
    if (word[i] == '%') i += 2;
  }
  std::string bytes;
  for (int left = star < word.size() ? std::stoi(word.substr(star + 1)) : 1; left > 0; --left) bytes += once;
  return bytes;
}

class Words {
 public:
  explicit Words(const std::string& line) {
    std::istringstream stream(line);
    for (std::string word; stream >> word;) words_.push_back(Unescaped(word));
  }

  bool empty() const { return next_ == words_.size(); }
  std::string Take() {
    if (empty()) Refuse("a word is missing");
    return words_[next_++];
  }
  std::string TakeIfAny() { return empty() ? "" : Take(); }
  // Returns whether the command has this word anywhere, and removes it.
  bool TakeFlag(const std::string& flag) { return std::erase(words_, flag) > 0; }

 private:
  std::vector<std::string> words_;
  size_t next_ = 0;
};

// The arguments of the program: --name=value is a setting of its own, and name=value is an option of RocksDB.
class Settings {
 public:
  explicit Settings(const std::vector<std::string>& arguments) {
    for (const std::string& argument : arguments) {
      const size_t equals = argument.find('=');
      if (argument.starts_with("--")) own_[argument.substr(2, equals - 2)] = argument.substr(equals + 1);
      if (!argument.starts_with("--")) options_ += argument + ";";
    }
  }

  // Returns an empty text for a setting that is not given.
  std::string operator[](const std::string& name) const { return own_.contains(name) ? own_.at(name) : ""; }
  const std::string& options() const { return options_; }

 private:
  std::map<std::string, std::string> own_;
  std::string options_;
};

}  // namespace holdfast::rocks

#endif  // HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_WORDS_H_
