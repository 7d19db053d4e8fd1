#include "harness/driver/systems/etcd/etcd_key_pages.h"

#include <algorithm>
#include <climits>

namespace holdfast::driver::etcd {
namespace {

// As the beginning of a range it is the first key, and as its end it means no end.
std::string ZeroKey() { return {'\0'}; }

int ByteAt(const std::string& key, size_t at) { return at < key.size() ? static_cast<unsigned char>(key[at]) : 0; }

}  // namespace

KeyPages::KeyPages(int64_t keys_per_page) {
  request_.set_key(ZeroKey());
  request_.set_range_end(ZeroKey());
  request_.set_limit(keys_per_page);
}

bool KeyPages::Advance(const etcdserverpb::RangeResponse& page) {
  if (page.more() && !page.kvs().empty()) {
    const std::string& first = page.kvs().begin()->key();
    const std::string& last = page.kvs().rbegin()->key();
    depth_ = std::ranges::mismatch(first, last).in1 - first.begin();
    width_ = ByteAt(last, depth_) - ByteAt(first, depth_) + 1;
    request_.set_key(last + '\0');
  } else if (request_.range_end() == ZeroKey()) {
    return false;
  } else {
    width_ *= 2;
    request_.set_key(request_.range_end());
  }
  request_.set_range_end(EndOfRange());
  return true;
}

std::string KeyPages::EndOfRange() {
  const std::string& begin = request_.key();
  while (ByteAt(begin, depth_) + width_ > UCHAR_MAX) {
    if (depth_ == 0) return ZeroKey();
    --depth_;
    width_ = 1;
  }
  return begin.substr(0, depth_) + static_cast<char>(ByteAt(begin, depth_) + width_);
}

}  // namespace holdfast::driver::etcd
