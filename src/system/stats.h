// The metrics of system.stats, in the order of the documentation.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "http/prometheus_text.h"
#include "system/sources.h"

namespace kalamdb::system {

// `visit` gets name and text of each metric that is known.
Status CollectStats(const SystemSources& sources,
                    const std::function<void(std::string_view name, std::string value)>& visit);

// The same figures, those that are numbers, as gauges called kalamdb_<name>.
Status AppendStats(const SystemSources& sources, PrometheusText* text);

}  // namespace kalamdb::system
