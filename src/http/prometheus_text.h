// Figures in the text format that Prometheus reads.
#pragma once

#include <fmt/format.h>

#include <cmath>
#include <iterator>
#include <string>
#include <string_view>

namespace kalamdb {

class PrometheusText {
 public:
  // Before the samples of a metric. `type`: gauge, counter or histogram.
  void Metric(std::string_view name, std::string_view type, std::string_view help) {
    name_ = name;
    fmt::format_to(std::back_inserter(text_), "# HELP {0} {2}\n# TYPE {0} {1}\n", name, type, help);
  }
  // `labels`: a="b",c="d"; their values need no escaping. `suffix`: of a histogram's parts.
  void Sample(double value, std::string_view labels = {}, std::string_view suffix = {}) {
    fmt::format_to(std::back_inserter(text_), "{}{}{}{}{} ", name_, suffix,
                   labels.empty() ? "" : "{", labels, labels.empty() ? "" : "}");
    if (value == std::floor(value) && std::abs(value) < 1e15) {
      fmt::format_to(std::back_inserter(text_), "{:.0f}\n", value);
    } else {
      fmt::format_to(std::back_inserter(text_), "{}\n", value);
    }
  }
  [[nodiscard]] std::string Take() { return std::move(text_); }

 private:
  std::string text_, name_;
};

}  // namespace kalamdb
