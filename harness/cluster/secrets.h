// Keeps passwords, tokens and keys out of what Holdfast writes for others to read.
//
// A secret is recognised by what stands around it: PGPASSWORD=..., --password ..., `mysql -p...`, the user's part of a
// URL, PASSWORD '...', a header Authorization, or the shape of a well-known token. One that was recognised once is also
// masked where it stands alone, unless it is short or a plain word. Nothing else is: this guards against accidents.

#ifndef HARNESS_CLUSTER_SECRETS_H_
#define HARNESS_CLUSTER_SECRETS_H_

#include <set>
#include <string>
#include <string_view>

namespace holdfast {

inline constexpr std::string_view kSecretMask = "***";

class Secrets {
 public:
  // Remembers the secrets that can be recognised in the text.
  void Learn(std::string_view text);
  // The same for an environment, as `environ` has it.
  void LearnVariables(const char* const* variables);
  // Returns the text with kSecretMask in place of each secret. A masked text stays as it is.
  std::string Masked(std::string_view text) const;

 private:
  std::set<std::string> known_;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_SECRETS_H_
