#include "connect/postgres/outbox_schema.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/text.h"
#include "connect/claim.h"
#include "connect/postgres/schema.h"
#include "eventlog/postgres_outbox.h"

namespace eventlog::inline v1 {
namespace postgres {
namespace {

// The column checks are defined as domains because that is faster: PostgreSQL parses a table's
// CHECK constraints for every statement, but a domain's only once per session.
constexpr char kDomains[] = R"(
IF to_regtype('OUTBOX_topic') IS NULL THEN
  CREATE DOMAIN OUTBOX_topic AS text
    CHECK (VALUE ~ '^[a-zA-Z0-9._-]+$' AND length(VALUE) <= 249 AND VALUE !~ '^(__|\.\.?$)');
  CREATE DOMAIN OUTBOX_headers AS jsonb CHECK (jsonb_typeof(VALUE) = 'object');
  CREATE DOMAIN OUTBOX_moment AS timestamptz CHECK (VALUE BETWEEN '1970-01-01Z' AND '9999-12-31Z');
END IF;
)";

// Row IDs may be reused after a PostgreSQL failover or restore, so each row also has a random token
// that identifies it.
constexpr char kTable[] = R"(CREATE TABLE OUTBOX (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  token uuid NOT NULL DEFAULT gen_random_uuid(),
  commit_number bigint,
  topic OUTBOX_topic NOT NULL,
  key text,
  value text,
  headers OUTBOX_headers,
  timestamp OUTBOX_moment NOT NULL DEFAULT now(),
  key_bytes bytea,
  value_bytes bytea,
  headers_bytes bytea[]
);
ALTER SEQUENCE IF EXISTS OUTBOX_batches RESTART;  -- DROP TABLE leaves it behind
)";

// Creates the index of the fast layout, and renames the ID sequence to the name of the old commit
// number sequence. An application built from eventlog commit 022beb8 may still execute its own
// schema, which restores the old trigger function. The rename makes that function use the ID
// sequence, so the order stays correct.
constexpr char kOrder[] = R"(CREATE UNIQUE INDEX ON OUTBOX (coalesce(commit_number, id), id);
BEGIN
  DROP SEQUENCE IF EXISTS OUTBOX_commits;
  EXECUTE format('ALTER SEQUENCE %s RENAME TO %I', pg_get_serial_sequence('OUTBOX', 'id'),
                 'BARE_NAME_commits');
EXCEPTION WHEN dependent_objects_still_exist THEN  -- it is that of a table that was renamed
END;
)";

// The upgrade drops only eventlog's own constraints. It identifies them by definition, because
// their names may derive from an earlier table name.
constexpr char kAlteration[] = R"(FOR old IN
  SELECT conname FROM pg_constraint, pg_get_constraintdef(oid) AS says
  WHERE conrelid = 'OUTBOX'::regclass AND (says = 'UNIQUE (commit_number, id)' OR
    says = 'CHECK ((jsonb_typeof(headers) = ''object''::text))' OR
    says LIKE 'CHECK (((topic ~ ''^[a-zA-Z0-9._-]+$''%' OR
    says ~ '^CHECK \(\(\("timestamp" >= .*(1969|1970).* <= .*9999')
LOOP
  EXECUTE format('ALTER TABLE OUTBOX DROP CONSTRAINT %I', old);
END LOOP;
ALTER TABLE OUTBOX ALTER topic TYPE OUTBOX_topic, ALTER headers TYPE OUTBOX_headers,
  ALTER timestamp TYPE OUTBOX_moment;
-- From now on ids are numbers, too, so they go on above those that rows have.
PERFORM setval(ids, greatest(nextval(ids), (SELECT max(commit_number) FROM OUTBOX)))
FROM pg_get_serial_sequence('OUTBOX', 'id') AS ids;
)";

// The trigger function of the fast layout. Like the old function, it finds the row by ctid, because
// a search by ID would make SERIALIZABLE transactions fail. It runs with the search_path of the
// inserting session, because setting its own would take a fifth of the time. Every name in it is
// therefore schema-qualified, including types and operators.
constexpr char kFastFunction[] = R"(EXECUTE format($function$
CREATE OR REPLACE FUNCTION OUTBOX_number() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
#variable_conflict use_variable
DECLARE
  given pg_catalog.text := pg_catalog.current_setting('eventlog.<setting>.BARE_NAME', true);
  number bigint;
BEGIN
  IF given OPERATOR(pg_catalog.<>) '' THEN
    number := given;
  ELSIF pg_catalog.pg_sequence_last_value(%1$L) OPERATOR(pg_catalog.=) NEW.id THEN
    given := pg_catalog.set_config('eventlog.<setting>.BARE_NAME', NEW.id::pg_catalog.text, true);
    RETURN NULL;
  ELSE
    number := pg_catalog.nextval(%1$L);
    given := pg_catalog.set_config('eventlog.<setting>.BARE_NAME', number::pg_catalog.text, true);
  END IF;
  UPDATE OUTBOX SET commit_number = number WHERE ctid OPERATOR(pg_catalog.=) NEW.ctid;
  IF NOT FOUND THEN  -- the transaction has changed it since
    UPDATE OUTBOX SET commit_number = number WHERE id OPERATOR(pg_catalog.=) NEW.id;
  END IF;
  RETURN NULL;
END $$
$function$, pg_get_serial_sequence('OUTBOX', 'id'));
)";

constexpr char kOldFunction[] = R"(CREATE SEQUENCE IF NOT EXISTS OUTBOX_commits;
CREATE OR REPLACE FUNCTION OUTBOX_number() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_variable
DECLARE
  number bigint := nullif(current_setting('eventlog.<setting>.BARE_NAME', true), '');
BEGIN
  IF number IS NULL THEN
    number := nextval('OUTBOX_commits');
    PERFORM set_config('eventlog.<setting>.BARE_NAME', number::text, true);
  END IF;
  UPDATE OUTBOX SET commit_number = number WHERE ctid = NEW.ctid;
  IF NOT FOUND THEN  -- the transaction has changed it since
    UPDATE OUTBOX SET commit_number = number WHERE id = NEW.id;
  END IF;
  RETURN NULL;
END $$;
)";

constexpr char kTrigger[] = R"(CREATE SEQUENCE IF NOT EXISTS OUTBOX_batches MINVALUE 0 START 0;
REVOKE ALL ON FUNCTION OUTBOX_number FROM PUBLIC;
DROP TRIGGER IF EXISTS number_at_commit ON OUTBOX;
CREATE CONSTRAINT TRIGGER number_at_commit AFTER INSERT ON OUTBOX
  DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION OUTBOX_number();
)";

std::string HasFastLayout() {
  return absl::StrCat("(SELECT is_quick::bool FROM (", kDescribeOutbox, ") AS it)");
}

// The trigger function needs qualified names, so the outer block finds the schema and inserts it.
// One block is atomic even if the caller does not use a transaction.
constexpr char kBlock[] = R"(DO $schema$
DECLARE home text := HOME;
BEGIN
IF home IS NULL OR translate(home, $list$UNSUPPORTED$list$, '') <> home THEN
  RAISE 'an outbox needs a schema whose name contains none of %, but the search_path is %',
    $list$UNSUPPORTED$list$, current_setting('search_path');
END IF;
EXECUTE replace(replace($sql$DO $outbox$
DECLARE old name;
BEGIN
STATEMENTSEND $outbox$ $sql$,
  '<setting>', regexp_replace(home, '[^a-z0-9_]', '_', 'g')), '<schema>', home);
END $schema$;
)";

constexpr char kSchemaOnPath[] = R"(coalesce(
  (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('BARE_NAME')),
  quote_ident(current_schema())))";

std::string InOneBlock(std::string_view table, const std::string& statements) {
  const TableName name(table);
  const std::string block = absl::StrReplaceAll(
      kBlock, {{"HOME", name.schema.empty() ? kSchemaOnPath : "'" + name.schema + "'"},
               {"UNSUPPORTED", kUnsupportedInSchema},
               {"STATEMENTS", statements + kTrigger}});
  return absl::StrReplaceAll(block,
                             {{"OUTBOX", "<schema>." + name.table}, {"BARE_NAME", name.table}});
}

}  // namespace

TableName::TableName(std::string_view name) {
  const std::size_t dot = name.find('.');
  if (dot != std::string_view::npos) schema = name.substr(0, dot);
  table = name.substr(dot == std::string_view::npos ? 0 : dot + 1);
}

std::string ForTable(std::string_view table, absl::string_view statement) {
  return absl::StrReplaceAll(statement, {{"OUTBOX", internal::ToAbsl(table)}});
}

}  // namespace postgres

std::string PostgresOutboxSchema(std::string_view table) {
  using namespace postgres;
  return InOneBlock(
      table, absl::StrCat("PERFORM ", kClaimsLock, ";\n",
                          internal::ClaimsSchema(std::string("<schema>.") + internal::kClaimsTable),
                          ";\nIF to_regclass('OUTBOX') IS NULL THEN", kDomains, kTable, kOrder,
                          "END IF;\nIF ", HasFastLayout(), " THEN\n", kFastFunction, "ELSE\n",
                          kOldFunction, "END IF;\n"));
}

std::string PostgresOutboxUpgrade(std::string_view table) {
  using namespace postgres;
  // The table lock ensures that no open transaction has inserted outbox rows.
  return InOneBlock(
      table, absl::StrCat("LOCK TABLE OUTBOX IN ACCESS EXCLUSIVE MODE;\nIF NOT ", HasFastLayout(),
                          " THEN", kDomains, kAlteration, kOrder, "END IF;\n", kFastFunction));
}

}  // namespace eventlog::inline v1
