"""What the suite may take for granted, where that differs from its defaults."""
from sqlalchemy.testing import exclusions
from sqlalchemy.testing.requirements import SuiteRequirements

HAS = ("views ctes window_functions intersect except_ tuple_in uuid_data_type datetime_timezone datetime_historic date_historic "
       "update_from delete_from regexp_match regexp_replace fetch_first savepoints reflects_pk_names supports_distinct_on "
       "unique_constraints_reflect_as_index index_reflects_included_columns comment_reflection check_constraint_reflection reflect_table_options")
LACKS = "temp_table_reflection temporary_tables"

Features = type("Features", (SuiteRequirements,), {**dict.fromkeys(HAS.split(), property(lambda _: exclusions.open())),
                                                   **dict.fromkeys(LACKS.split(), property(lambda _: exclusions.closed()))})
