#include "harness/cluster/secrets.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "re2/re2.h"

namespace holdfast {
namespace {

constexpr size_t kKnownSecretsMax = 256;
constexpr size_t kTellingBytesMin = 6;
constexpr size_t kPlainWordBytesMax = 11;

struct SecretPattern {
  enum class Use {
    kAnywhere,
    kInTraces,
    kUnlessPlace,  // The name is also a usual one for the place of a secret, as SSH_KEY is.
  };
  SecretPattern(const std::string& text, Use use)
      : pattern(text, RE2::Latin1), use(use) {}  // The output of a program need not be UTF-8.

  const RE2 pattern;  // Its first group is the secret.
  const Use use;
};

const std::deque<SecretPattern>& SecretPatterns() {
  // One word of a shell, with its quotes.
  static const std::string word = R"re(((?:'[^'\n]*'|"(?:[^"\\\n]|\\.)*"|\\.|[^\s;&|<>'"`()\\])+))re";
  // The rest of a word whose quote has opened before, and the rest of one that a trace shows without quotes.
  static const std::string quoted_rest = R"re(((?:[^'\n]|'\\'')+)')re";
  static const std::string bare_rest = R"re(([^\s'"]\S*))re";
  static const std::string name =
      R"re((?:[\w.-]*(?:password|passwd|passphrase|secret|token|credentials?|apikey|(?:secret|api|access|account|)re"
      R"re(private|encryption|encrypt|master|cipher|app)[_-]?key|[_.-]pwd|[_.-]pw|[_-]auth|(?:db|pg|sql|ssh|ftp|mail|)re"
      R"re(smtp|gpg|zip|require|root|admin|user|backup|[_.-])pass)\d?|pass|pw))re";
  static const std::string vague_name =
      R"re((?:\w*(?:PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|_PASS)_\w+|\w+_KEY|\w+PASS|\w*(?:DB|PG|SQL)PWD))re";
  static const std::string sql = R"re((?i)\b(?:password|identified(?: with \w+)? by)[ (]+)re";
  static const std::string same_command = R"re(\b[^\n;|&]*?)re";
  static const std::string mysql = R"re(\b(?:mysql|maria|xtrabackup|innobackupex|7z)\w*)re";
  static const auto* const patterns = [] {
    auto* const all = new std::deque<SecretPattern>;
    for (const std::string& pattern : {
             R"re((?i)(?:^|[^\w.-]))re" + name + "=" + word,
             R"re((?i)\b(?:export|env)[ \t]+')re" + name + "=" + quoted_rest,
             R"re((?i)\b(?:export|env)[ \t]+")re" + name + R"re(=([^"\n]+))re",
             R"re((?i)(?:^|\s)--?)re" + name + R"re([ \t]+)re" + word,
             R"re((?i)(?:^|[^\w.-]))re" + name + R"re([ \t]+=[ \t]*)re" + word,
             R"re((?i)(?:^|[^\w.-]))re" + name + R"re(["']:[ \t]*("[^"\n]*"|'[^'\n]*'))re",
             R"re((?im)^[ \t]*)re" + name + R"re(:[ \t]+(\S+)[ \t]*$)re",
             sql + R"re(('[^'\n]*'|'[^'\n]+\.\.\.))re",            // psql cuts long statements.
             sql + R"re(('(?:\\'|"'")'[^'\n]+'(?:\\'|"'")'?))re",  // The statement itself is quoted.
             std::string(R"re((?i)\bidentified(?: with \w+)? by +(\\?"[^"\n]+"))re"),
             // This is a line of .pgpass.
             std::string(
                 R"re((?:^|[\s'"])[\w.*-]+:(?:\d{4,5}|\*):(?:[A-Za-z_][\w-]*|\*):[\w*-]+:([^\s'":]+)(?:$|[\s'"]))re"),
             R"re(\s-pass(?:in|out)[ \t]+)re" + word,
             R"re(\baws_secret_access_key[ \t]+\b)re" + word,
             R"re((?:^|[^\w.-])(?:un)?zip)re" + same_command + R"re(\s-P[ \t]*)re" + word,
             std::string(R"re(['"]-u ?\S+ -p([^\s'"]+))re"),
             std::string(R"re(\w://[^\s/:@]*:([^\s/]+)@)re"),
             std::string(R"re(\w://[^\s/:@\[]*:(\d*[^\s\d/]\S*)@)re"),
             mysql + same_command + R"re(\s-p)re" + word,
             mysql + same_command + R"re(\s'-p)re" + quoted_rest,
             mysql + same_command + R"re(\s"-p([^"\n]+))re",
             R"re(\b(?:mongo\w*|mydumper|myloader|sshpass))re" + same_command + R"re(\s-p[ \t]*)re" + word,
             R"re(\b(?:redis|valkey)-cli)re" + same_command + R"re(\s-a[ \t]+)re" + word,
             R"re(\bopenssl)re" + same_command + R"re(\s-[kK][ \t]+)re" + word,
             R"re(\b(?:curl|etcdctl))re" + same_command + R"re(\s(?:-u ?|--user[ =])['"]?[^\s:]+:([^\s'"]+))re",
             std::string(R"re((?i)\b(?:authorization:[ \t]*\w+|x-[\w-]*(?:key|token):)[ \t]+([^\s'"]+))re"),
             std::string(R"re(\b((?:AKIA|ASIA)[A-Z0-9]{16}|gh[pousr]_\w{30,}|github_pat_\w{30,}|glpat-[\w-]{20,}|)re"
                         R"re(xox[abprs]-[\w-]{10,}|AGE-SECRET-KEY-\w+))re"),
             std::string(R"re((?:hooks\.slack\.com/services/|discord\.com/api/webhooks/|[?&]sig=)([\w/%+=-]+))re"),
             std::string(R"re((?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(.+?)(?:-----END|$))re"),
         }) {
      all->emplace_back(pattern, SecretPattern::Use::kAnywhere);
    }
    for (const std::string& pattern : {
             R"re((?i)\s')re" + name + "=" + quoted_rest,
             R"re((?i)\s)re" + name + "=" + bare_rest,
             mysql + R"re([^\n]*?\s-p)re" + bare_rest,
         }) {
      all->emplace_back(pattern, SecretPattern::Use::kInTraces);
    }
    for (const std::string& pattern : {
             R"re(\b)re" + vague_name + "=" + word,
             R"re(\b(?:export|env)[ \t]+')re" + vague_name + "=" + quoted_rest,
         }) {
      all->emplace_back(pattern, SecretPattern::Use::kUnlessPlace);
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

// Returns whether the place is in a line that `set -x` has printed. There, no character has a meaning for the shell.
bool IsInTrace(std::string_view text, size_t place) { return text[text.rfind('\n', place) + 1] == '+'; }

// Returns the secrets as parts of the text. They may overlap.
std::vector<std::string_view> FindSecrets(std::string_view text) {
  static const RE2 kSwitch(R"re(^\s?--(?:no|skip|ask|insecure-no)-[\w-]+\s)re", RE2::Latin1);  // It takes no value.
  static const RE2 kPlace(
      R"re((?i)^[^=]*(?:(?:_file|_path|_dir|_command|_cmd|_id|_name|bypass|(?:object|sort|primary|partition|cache)_key)=|)re"
      R"re(=["']?(?:[~.]*/[\w./-]+|[\w./-]+\.(?:sql|gz|zst|tar|dump|pem|key|asc))["']?$))re",
      RE2::Latin1);
  const re2::StringPiece whole(text.data(), text.size());
  std::vector<std::string_view> found;
  for (const auto& [pattern, use] : SecretPatterns()) {
    std::array<re2::StringPiece, 2> match;
    for (size_t from = 0; pattern.Match(whole, from, whole.size(), RE2::UNANCHORED, match.data(), match.size());) {
      const std::string_view secret(match[1].data(), match[1].size());
      const auto begin = static_cast<size_t>(secret.data() - text.data());
      const bool is_secret = use == SecretPattern::Use::kInTraces
                                 ? IsInTrace(text, begin)
                                 : !IsNoSecret(secret) && !RE2::PartialMatch(match[0], kSwitch);
      const bool is_place = use == SecretPattern::Use::kUnlessPlace && RE2::PartialMatch(match[0], kPlace);
      if (is_secret && !is_place && !secret.starts_with(kSecretMask)) found.push_back(secret);
      from = begin + secret.size();
    }
  }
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

void Secrets::LearnVariables(const char* const* variables) {
  for (; *variables != nullptr; ++variables) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(*variables, absl::MaxSplits('=', 1));
    Learn(absl::StrCat(parts.first, "='", parts.second, "'"));
  }
}

std::string Secrets::Masked(std::string_view text) const {
  std::vector<std::string_view> found = FindSecrets(text);
  for (const std::string& secret : known_) {
    for (size_t at = text.find(secret); at != std::string_view::npos; at = text.find(secret, at + secret.size())) {
      found.push_back(text.substr(at, secret.size()));
    }
  }
  std::ranges::sort(found, {}, [](std::string_view secret) { return secret.data(); });
  std::string masked;
  size_t done = 0;
  for (const std::string_view secret : found) {
    const auto begin = static_cast<size_t>(secret.data() - text.data());
    if (begin >= done) masked.append(text.substr(done, begin - done)).append(kSecretMask);
    done = std::max(done, begin + secret.size());
  }
  return masked.append(text.substr(done));
}

}  // namespace holdfast
