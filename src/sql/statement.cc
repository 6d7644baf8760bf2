// The special members of syntax trees, which are costly to compile.
#include "sql/statement.h"

namespace kalamdb::sql {

Select::Select() = default;
Select::Select(Select&&) noexcept = default;
Select& Select::operator=(Select&&) noexcept = default;
Select::~Select() = default;

Expr::Expr() = default;
Expr::Expr(Expr&&) noexcept = default;
Expr& Expr::operator=(Expr&&) noexcept = default;
Expr::~Expr() = default;

StatementVariant::StatementVariant() = default;
StatementVariant::StatementVariant(StatementVariant&&) noexcept = default;
StatementVariant& StatementVariant::operator=(StatementVariant&&) noexcept = default;
StatementVariant::~StatementVariant() = default;

}  // namespace kalamdb::sql
