"""Hands pytest over to SQLAlchemy's plug-in."""
import pytest

pytest.register_assert_rewrite("sqlalchemy.testing.assertions")

from sqlalchemy.testing.plugin.pytestplugin import *  # noqa: E402, F403
from sqlalchemy.testing.plugin.pytestplugin import plugin_base  # noqa: E402


@plugin_base.pre
def leave_out_what_is_not_here(*_):
    """The suite would install extensions, look for locks and prepared transactions, and comment on the constraints of its tables."""
    from sqlalchemy.dialects.postgresql import base, provision
    base.PGDialect.supports_constraint_comments = False
    for step in (provision.post_configure_engine, provision.prepare_for_drop_tables, provision.drop_all_schema_objects_pre_tables):
        step.for_db("postgresql")(lambda *_: None)
