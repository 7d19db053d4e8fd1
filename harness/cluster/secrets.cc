#include "harness/cluster/secrets.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "re2/re2.h"

namespace holdfast {
namespace {

constexpr size_t kKnownSecretsMax = 256;
constexpr size_t kTellingBytesMin = 6;
constexpr size_t kPlainWordBytesMax = 11;

// The first group of each pattern is the secret.
const std::deque<RE2>& SecretPatterns() {
  // One word of a shell, with its quotes.
  static const std::string word = R"re(((?:'[^'\n]*'|"(?:[^"\\\n]|\\.)*"|\\.|[^\s;&|<>'"`()\\])+))re";
  static const std::string name =
      R"re((?:[\w.-]*(?:password|passwd|passphrase|secret|token|credentials?|apikey|(?:secret|api|access|account|)re"
      R"re(private|encryption|encrypt|master|cipher|app)[_-]?key|[_.-]pwd|[_.-]pw|[_-]auth|(?:db|pg|ssh|require|root)pass|)re"
      R"re([_.-]pass)\d?|pass|pw))re";
  static const std::string same_command = R"re(\b[^\n;|&]*?)re";
  static const auto* const patterns = [] {
    auto* const all = new std::deque<RE2>;
    for (const std::string& pattern : {
             R"re((?i)(?:^|[^\w.-]))re" + name + "=" + word,
             R"re((?i)(?:^|\s)--?)re" + name + R"re([ \t]+)re" + word,
             R"re((?i)(?:^|[^\w.-]))re" + name + R"re([ \t]+=[ \t]*)re" + word,
             R"re((?i)(?:^|[^\w.-]))re" + name + R"re(["']:[ \t]*("[^"\n]*"|'[^'\n]*'))re",
             R"re((?im)^[ \t]*)re" + name + R"re(:[ \t]+(\S+)[ \t]*$)re",
             std::string(R"re((?i)\b(?:password|identified(?: with \w+)? by)[ (]+('[^'\n]*'))re"),
             std::string(R"re(\w://[^\s/:@]*:([^\s/]+)@)re"),
             R"re(\b(?:mysql|mariadb|mariabackup|xtrabackup|7z))re" + same_command + R"re(\s-p)re" + word,
             R"re(\b(?:mongo\w*|mydumper|myloader|sshpass))re" + same_command + R"re(\s-p[ \t]*)re" + word,
             R"re(\b(?:redis|valkey)-cli)re" + same_command + R"re(\s-a[ \t]+)re" + word,
             R"re(\bopenssl)re" + same_command + R"re(\s-[kK][ \t]+)re" + word,
             R"re(\b(?:curl|etcdctl))re" + same_command + R"re(\s(?:-u|--user)[ =]['"]?[^\s:]+:([^\s'"]+))re",
             std::string(R"re((?i)\b(?:authorization:[ \t]*\w+|x-[\w-]*(?:key|token):)[ \t]+([^\s'"]+))re"),
             std::string(R"re(\b((?:AKIA|ASIA)[A-Z0-9]{16}|gh[pousr]_\w{30,}|github_pat_\w{30,}|glpat-[\w-]{20,}|)re"
                         R"re(xox[abprs]-[\w-]{10,}|AGE-SECRET-KEY-\w+))re"),
             std::string(R"re((?:hooks\.slack\.com/services/|discord\.com/api/webhooks/|[?&]sig=)([\w/%+=-]+))re"),
             std::string(R"re((?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(.+?)(?:-----END|$))re"),
         }) {
      // The output of a program need not be UTF-8.
      all->emplace_back(pattern, RE2::Latin1);
    }
    return all;
  }();
  return *patterns;
}

// Such a value says where a secret is, or is the next option.
bool IsNoSecret(std::string_view value) {
  static const RE2 kReference(R"re(["']?(?:\$[({\w].*|\$|\*\*\*.*|--.*|-\w|(?:env|file|fd):.*)?["']?)re", RE2::Latin1);
  static const RE2 kLiteral(R"re('\$.*)re", RE2::Latin1);
  const re2::StringPiece text(value.data(), value.size());
  return RE2::FullMatch(text, kReference) && !RE2::FullMatch(text, kLiteral);
}

// Returns the secrets as parts of the text, in their order. They may overlap.
std::vector<std::string_view> FindSecrets(std::string_view text) {
  static const RE2 kSwitch(R"re(^\s?--(?:no|skip|ask|insecure-no)-[\w-]+\s)re", RE2::Latin1);  // It takes no value.
  const re2::StringPiece whole(text.data(), text.size());
  std::vector<std::string_view> found;
  for (const RE2& pattern : SecretPatterns()) {
    std::array<re2::StringPiece, 2> match;
    for (size_t from = 0; pattern.Match(whole, from, whole.size(), RE2::UNANCHORED, match.data(), match.size());) {
      const std::string_view secret(match[1].data(), match[1].size());
      if (!IsNoSecret(secret) && !RE2::PartialMatch(match[0], kSwitch)) found.push_back(secret);
      from = static_cast<size_t>(secret.data() - text.data()) + secret.size();
    }
  }
  std::ranges::sort(found, {}, [](std::string_view secret) { return secret.data(); });
  return found;
}

// A password such as "postgres" would take that word out of every message.
bool IsTelling(std::string_view secret) {
  const bool is_plain_word = std::ranges::all_of(secret, absl::ascii_islower) && secret.size() <= kPlainWordBytesMax;
  return secret.size() >= kTellingBytesMin && !is_plain_word;
}

}  // namespace

void Secrets::Learn(std::string_view text) {
  for (std::string_view secret : FindSecrets(text)) {
    if (secret.size() > 1 && (secret.front() == '\'' || secret.front() == '"') && secret.back() == secret.front()) {
      secret = secret.substr(1, secret.size() - 2);
    }
    if (IsTelling(secret) && known_.size() < kKnownSecretsMax) known_.emplace(secret);
  }
}

std::string Secrets::Masked(std::string_view text) const {
  std::string masked;
  size_t done = 0;
  for (const std::string_view secret : FindSecrets(text)) {
    const auto begin = static_cast<size_t>(secret.data() - text.data());
    if (begin >= done) masked.append(text.substr(done, begin - done)).append(kSecretMask);
    done = std::max(done, begin + secret.size());
  }
  masked.append(text.substr(done));
  std::vector<std::pair<std::string, std::string>> replacements;
  replacements.reserve(known_.size());
  for (const std::string& secret : known_) replacements.emplace_back(secret, kSecretMask);
  return absl::StrReplaceAll(masked, replacements);
}

}  // namespace holdfast
