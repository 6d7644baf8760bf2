// system.settings: the configuration that holds, without secrets.
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kSettings[] = {{"name", T}, {"value", T}, {"description", T}, {"category", T}};

Status FillSettings(const ScanContext& context, RowWriter& rows) {
  if (context.sources.config == nullptr) return {};
  const auto emit = [&](std::string_view name, std::string_view value, std::string_view text) {
    return rows.Text(name).Text(value).Text(text).Text(name.substr(0, name.find('.'))).Emit();
  };
  for (const Setting& setting : ListSettings(*context.sources.config)) {
    if (!emit(setting.name, setting.value, setting.description)) return {};
  }
  for (const auto& [part, present] : context.sources.build.parts) {
    if (!emit("build." + part, present ? "true" : "false", "Whether this build has the part"))
      break;
  }
  return {};
}

constexpr TableSpec kSettingsTables[] = {{"system", "settings", false, kSettings, FillSettings}};

}  // namespace

std::span<const TableSpec> SettingsTables() { return kSettingsTables; }

}  // namespace kalamdb::system
